# shellcheck shell=bash disable=SC2034,SC2154
# A cluster is backed up over SFTP and destroyed. `cluster restore --from` brings it back on a new host, with its data.
use data backup-servers
fleet_up h1 new nas
for host in h1 new; do
  mount_srv $host
  [ "${ssh_version:-}" != current ] || require "$host has the current ssh" use_current_ssh $host
done
backup_password
quick_repository "$FLEET/sftp"
require "an SFTP server" sftp_up nas
destination=("sftp://root@nas:2222/$FLEET/sftp" --password-file "$FLEET/password" --ssh-key "$FLEET/ssh/key"
  --known-hosts "$FLEET/ssh/known_hosts")
require "a cluster" starts h1 cluster init --node-id h1
require "with an image" load_image h1
compose h1:shop "$(svc app 'rows:/rows, ./uploads:/uploads' '' 'secrets: [password]')" 'volumes: {rows: }' \
  'secrets: {password: {content: s3cret}}'
check "a stack with a volume, a path and a secret" api stack deploy -c /srv/shop/compose.yaml shop
mark shop_app /rows order
mark shop_app /uploads photo
check "a destination" api backup add nas "${destination[@]}" --schedule '0 0 29 2 *'
check "a backup" api backup run

fleet_power_off h1
rm -rf "$(disk h1)"
API=new
check "the cluster is restored on a new host" api cluster restore --from "${destination[@]}"
check "it starts" starts new start
check "the image is loaded again" eventually 60 load_image new
check "the service runs, with its volume" eventually 180 prints shop_app 'cat /rows/marker' order
check "its relative path" prints shop_app 'cat /uploads/marker' photo
check "and its secret" prints shop_app 'cat /run/secrets/password' s3cret
