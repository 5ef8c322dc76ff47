#!/bin/sh
# One HTTP connection on standard input and output, which it keeps alive; for `nc -ll -e` in the image web:demo.
# It answers "HOSTNAME CLIENT PATH BODY-BYTES", after 2 s for /slow, and echoes all that follows an upgrade.
cr=$(printf '\r')
while read -r _ path _; do
  length=0 client=- upgrade=''
  while IFS=" $cr" read -r name value _ && [ -n "$name" ]; do
    case $name in
      Content-Length:) length=$value ;;
      X-Forwarded-For:) client=$value ;;
      Upgrade:) upgrade=$value ;;
    esac
  done
  if [ -n "$upgrade" ]; then
    printf 'HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: %s\r\n\r\n' "$upgrade"
    exec cat
  fi
  [ "$length" = 0 ] || length=$(busybox head -c "$length" | busybox wc -c)
  [ "$path" != /slow ] || sleep 2
  body="$(hostname) $client $path $length"
  printf 'HTTP/1.1 200 OK\r\nContent-Length: %s\r\n\r\n%s\n' $((${#body} + 1)) "$body"
done
