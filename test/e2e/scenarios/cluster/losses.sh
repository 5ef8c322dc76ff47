# shellcheck shell=bash disable=SC2154
# One short seed of losses-random: `node losses` says what a power cut on a database's node will do to a whole
# application, and clients see just that. The database has `failover: auto`, and returns on its standby with its rows.
export PYTHONDONTWRITEBYTECODE=1
check "the judge fails on wrong verdicts" python3 -m unittest discover -s "$E2E/losses-random"
check "the forecast comes true" env LOSSES_REPLAYS=0 python3 -u "$E2E/losses-random/play.py" --short 2
cp "$MACHINE/check.out" "$MACHINE/play.txt"
check "the database has failed over" grep -E 'db1 .* seen: fails-over' "$MACHINE/play.txt"
