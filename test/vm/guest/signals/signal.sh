#!/bin/sh
# Runs in a container, as its health check or by exec. It signals the main process and a child of its own, and reads
# their environments, which AppArmor treats as tracing.
set -e
sleep 600 >/dev/null 2>&1 &
for pid in 1 $!; do
  kill -CONT "$pid"
  cat "/proc/$pid/environ" >/dev/null
done
kill $!
