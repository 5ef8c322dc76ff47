# shellcheck shell=bash
# suite: test-all
# A writer that syncs numbered records to a volume, through the faults of durability.sh.
use fleet probes durability

create_database() {
  load_image h2 h3 && api service create db --image web:demo --mount data:/data --stop-timeout 0s --update-monitor 0s --restart-delay 200ms &&
    # So that a move takes long enough to be interrupted.
    api service exec db -- busybox dd if=/dev/urandom of=/data/ballast bs=1M count=24 </dev/null
}
write_record() { api service exec --timeout 5s db -- sh -c "echo $1 >>/data/records && busybox sync /data/records"; }
read_records() { api service exec db -- cat /data/records; }

run_durability
