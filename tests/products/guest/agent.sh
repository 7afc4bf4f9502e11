#!/bin/sh
# Runs each line of the second serial port as a command; its output ends with a line that has the exit status.
exec <>/dev/ttyS1 >&0 2>&1
stty raw -echo
echo "guest-status 0"
while read -r line; do
    sh -c "$(echo "$line" | base64 -d)" </dev/null
    printf '\nguest-status %s\n' $?
done
