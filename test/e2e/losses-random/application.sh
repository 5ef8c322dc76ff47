#!/bin/sh
# The program of every service and job. It describes itself in one line, "NAME ID START CONFIGURATION ROW...": START is
# the kernel's uptime, and the first row names the container that found /data empty.
#
#   a service   reports its start to the observer, and answers GET /cgi-bin/view[?ROW], which first writes that row
#   a job       writes a row and reports its run, again and again while the observer answers "hold"
read -r ID </proc/sys/kernel/random/uuid
read -r START _ </proc/uptime
export ID="${ID%%-*}" START
busybox mkdir -p /data /www/cgi-bin
[ -s /data/rows ] || echo "first-$ID" >>/data/rows

cat >/www/describe <<'SCRIPT'
configuration=none
[ ! -f /conf/word ] || read -r configuration </conf/word
printf %s "$NAME $ID $START $configuration"
while read -r row; do printf ' %s' "$row"; done </data/rows
echo ' end'
SCRIPT
report() { busybox timeout 3 wget -qO- --post-data "$(sh /www/describe)" http://10.250.0.1:7000/; }

if [ "$1" = job ]; then
  echo "run-$ID" >>/data/rows
  until [ "$(report)" = go ]; do sleep 0.5; done
  exit
fi

cat >/www/cgi-bin/view <<'SCRIPT'
#!/bin/sh
[ -z "$QUERY_STRING" ] || echo "$QUERY_STRING" >>/data/rows || exit
printf 'Content-Type: text/plain\r\n\r\n'
. /www/describe
SCRIPT
busybox chmod +x /www/cgi-bin/view
until report >/dev/null; do sleep 0.5; done &
exec httpd -f -h /www
