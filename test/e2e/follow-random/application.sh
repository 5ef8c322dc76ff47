#!/bin/sh
# The application of every stack. It refuses to start if its image or one of its files says "bad".
#
#   GET /cgi-bin/view              lines "WHEN PATH CONTENT": its files as it has loaded them, and as they are now
#   GET /cgi-bin/write?PATH=TEXT   writes a file in place
cat >/tmp/files <<'SCRIPT'
cd /app
for file in *.conf */*; do
  if [ -f "$file" ]; then read -r content <"$file"; echo "$1 $file $content"; fi
done
SCRIPT
[ ! -e /version ] || read -r VERSION </version
{ echo "loaded image $VERSION" && sh /tmp/files loaded; } >/tmp/loaded
while read -r _ file content; do
  case $content in bad*) echo "$file=$content" | busybox tee /app/data/bad-start && exit 1 ;; esac
done </tmp/loaded

cat >/www/cgi-bin/view <<'SCRIPT'
#!/bin/sh
printf 'Content-Type: text/plain\r\n\r\n'
cat /tmp/loaded
sh /tmp/files now
echo end
SCRIPT
cat >/www/cgi-bin/write <<'SCRIPT'
#!/bin/sh
printf 'Content-Type: text/plain\r\n\r\n'
echo "${QUERY_STRING#*=}" >"/app/${QUERY_STRING%=*}" && echo end
SCRIPT
busybox chmod +x /www/cgi-bin/view /www/cgi-bin/write
exec httpd -f -h /www
