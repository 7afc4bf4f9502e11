#!/bin/sh
# POST stores a notification. GET lists the newest ones, the oldest first: a line each, with the time of its arrival.
cd {{ folder }} || exit 1
if [ "$REQUEST_METHOD" = POST ]; then
    now=$(date +%s)
    { printf '{"received":%s,"notification":' "$now"; head -c "$CONTENT_LENGTH" | tr -d '\n'; echo '}'; } >".$$"
    mv ".$$" "$(date +%s%N)"
    ls | head -n -{{ kept }} | xargs -r rm -f
    printf 'Content-Type: text/plain\r\n\r\n'
else
    printf 'Content-Type: application/x-ndjson\r\n\r\n'
    ls | xargs -r cat
fi
