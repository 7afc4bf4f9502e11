"""The generic stand-in for a server: it answers on the ports in its arguments, and names its pod.

Its image has no standard library, only the modules that are built into Python.
"""

import _signal
import _socket
import _thread
import posix
import sys


def respond(connection, response):
    try:
        connection.settimeout(2)
        connection.recv(65536)
        connection.sendall(response)
    except OSError:
        pass
    connection.close()


def serve(listener, response):
    while True:
        _thread.start_new_thread(respond, (_socket.socket(fileno=listener._accept()[0]), response))


def main():
    body = b"stand-in %s/%s\n" % (posix.environ[b"STAND_IN_NAMESPACE"], posix.environ[b"STAND_IN_POD"])
    response = b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s" % (len(body), body)
    for port in sys.argv[1:]:
        listener = _socket.socket()
        listener.setsockopt(_socket.SOL_SOCKET, _socket.SO_REUSEADDR, 1)
        try:
            listener.bind(("", int(port)))
            listener.listen(16)
        except OSError:  # another container of the pod has the port
            continue
        _thread.start_new_thread(serve, (listener, response))
    _signal.signal(_signal.SIGTERM, lambda *_: posix._exit(0))
    _signal.pause()


if __name__ == "__main__":
    main()
