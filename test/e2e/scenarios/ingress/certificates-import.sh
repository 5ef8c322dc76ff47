# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# Certificates of one's own, in the forms that OpenSSL writes.
use certificates
site_up 7776000 h1
own=$log/own
sign() { openssl req -x509 -key "$own.key" -subj /CN=own -addext "subjectAltName=DNS:$1" -out "$own.crt" "${@:2}"; }
import() { api certificate import --cert "$own.crt" --key "${1:-$own.key}"; }
is_served() { eventually 60 presents h1 app.example.com "$(openssl x509 -in "$own.crt" -noout -serial)"; }
automatic=$(serial h1 app.example.com)
for form in 'genrsa -traditional 2048' 'genrsa 3072' 'ecparam -genkey -name prime256v1' \
  'genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-384'; do
  # shellcheck disable=SC2086 # words
  openssl $form >"$own.key"
  sign '*.example.com'
  check "a key of '$form' is imported" import
  check "and replaces the automatic certificate" is_served
done
sign '*.example.com' -days 365000
check "one file on standard input, valid for 1000 years" api certificate import --cert - < <(cat "$own".{key,crt})
check "is served" is_served
check "and valid" certificate '*.example.com' '.state == "valid"'
check "its key is not on disk" finds_nothing on h1 grep -rlF -D skip "$(sed -n 3p "$own.key")" /var/lib/warren
check "it is not renewed" refuses 1 imported api certificate renew '*.example.com'

check "another key is refused" refuses 2 'does not match' import "$MACHINE/pebble.key"
for form in pkey ec; do
  openssl $form -in "$own.key" -aes128 -passout pass:word -out "$own.locked" 2>/dev/null
  check "so is one encrypted by '$form'" refuses 2 encrypted import "$own.locked"
done
check "and an endless file" refuses 2 '64 KiB' import /dev/zero
sign '*.example.com' -addext extendedKeyUsage=clientAuth
check "and a client's certificate" refuses 2 serverAuth import
openssl genrsa 1024 >"$own.key"
sign '*.example.com'
check "and a short key" refuses 2 2048 import

check "the import is deleted" api certificate delete '*.example.com'
check "the automatic certificate is served again" eventually 60 presents h1 app.example.com "$automatic"
check "without an order" equal "$(issued)" 1
fleet_down
