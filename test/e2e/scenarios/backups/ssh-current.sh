# shellcheck shell=bash disable=SC2034,SC2154
# suite: test-all
# A backup and a restore over SFTP with the current OpenSSH client, and its errors.
ssh_version=current
# shellcheck source=/dev/null
source "$E2E/scenarios/backups/cluster-restore.sh"
echo "        $(on new ssh -V 2>&1)"

add() { api backup add other "${destination[0]}/other" "${destination[@]:1}" "$@"; }
echo "[nas]:2222 $(cat "$FLEET/ssh/key.pub")" >"$FLEET/ssh/other_host"
check "another host key is refused" refuses 1 'host key' add --known-hosts "$FLEET/ssh/other_host"
check "and so is another user key" refuses 1 'was denied' add --ssh-key "$FLEET/ssh/host"
check "the server stops" sftp_down nas
check "which is named" refuses 1 'cannot reach' add
