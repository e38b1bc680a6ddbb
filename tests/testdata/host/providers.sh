#!/usr/bin/env bash
# Imitates the providers that the manual names, on their usual ports: Let's Encrypt, Amazon S3 and a
# mail relay. Run it in the hosts' bridge namespace, which has no other route, and in a new PID
# namespace, so that the servers end with it.
#   providers.sh SHARED OWN_IP SITE_IP MAIL_PORT
# It writes to SHARED/packages the certificates that hosts must trust, and finally their `hosts` file.
set -euo pipefail
packages=$1/packages own_ip=$2 site_ip=$3 mail_port=$4
acme=acme-v02.api.letsencrypt.org s3=s3.eu-central-1.amazonaws.com
mkdir -p "$1/providers/buckets/raftpool-backups"
cd "$1/providers"

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=providers \
  -addext "subjectAltName=DNS:$acme,DNS:$s3,IP:127.0.0.1" -addext basicConstraints=CA:FALSE \
  -keyout providers.crt.key -out providers.crt

cat >pebble.json <<END
{"pebble": {
  "listenAddress": "127.0.0.1:14000", "managementListenAddress": "127.0.0.1:15000",
  "certificate": "providers.crt", "privateKey": "providers.crt.key", "httpPort": 80, "tlsPort": 443
}}
END
cat >haproxy.cfg <<END
global
  maxconn 100
defaults
  mode http
  timeout connect 1m
  timeout client 1m
  timeout server 1m
listen s3
  bind $own_ip:443 ssl crt providers.crt
  use_backend acme if { ssl_fc_sni $acme }
  server rclone 127.0.0.1:9000
backend acme
  http-request set-path /dir if { path /directory }
  server pebble 127.0.0.1:14000 ssl ca-file providers.crt
listen mail
  mode tcp
  bind $own_ip:587
  server sink 127.0.0.1:$mail_port
END

pebble-challtestsrv -dns01 127.0.0.1:8053 -management 127.0.0.1:8055 -defaultIPv4 "$site_ip" \
  -defaultIPv6 '' -http01 '' -https01 '' -tlsalpn01 '' &
PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 pebble -config pebble.json -dnsserver 127.0.0.1:8053 &
env -i PATH="$PATH" HOME="$PWD" rclone serve s3 --config '' --addr 127.0.0.1:9000 \
  --auth-key 'ACCESS_KEY_ID,SECRET KEY' buckets &
/usr/sbin/haproxy -f haproxy.cfg &

fetch() { curl --silent --noproxy '*' --retry 60 --retry-delay 1 --retry-connrefused --cacert providers.crt "$@"; }
fetch --output /dev/null http://127.0.0.1:9000
fetch --output "$packages/acme-root.crt" https://127.0.0.1:15000/roots/0
cp providers.crt "$packages"
echo "$own_ip $acme $s3 smtp.example.org" >"$packages/hosts"
wait
