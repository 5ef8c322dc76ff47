# shellcheck shell=bash disable=SC2154
# A client on the internet: the machine laptop, with a public address beside that of the LAN.
use fleet ingress

outside=203.0.113.9

# outside_up NODE...
outside_up() {
  local node
  on laptop ip address add $outside/32 dev eth0
  for node in "$@"; do on "$node" ip route add $outside dev eth0; done
}

# answering PORT SOURCE NODE...: prints the nodes that serve the port to a client with that address.
answering() {
  local node
  for node in "${@:3}"; do
    if on laptop curl -fs --noproxy '*' -m 2 -o /dev/null --interface "$2" "http://$node:$1/"; then echo "$node"; fi
  done | xargs
}

# is_public_on PORT 'NODE...': of $scanned, exactly these answer the outside, while all answer the LAN.
is_public_on() {
  equal "$(answering "$1" "$(address_of laptop)" "${scanned[@]}")" "${scanned[*]}" &&
    equal "$(answering "$1" $outside "${scanned[@]}")" "$2"
}
