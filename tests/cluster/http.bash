# shellcheck shell=bash
# shellcheck disable=SC2154 # gateways.bash sets `url`.
# What the tests of kv-http share.

load gateways

# expect STATUS PATH [CURL OPTION…]: leaves the files `head` and `body`.
expect() {
  local status=$1 path=$2 got
  shift 2
  : >body
  got=$(curl -sS -m 60 --globoff -D head -o body -w '%{http_code}' "$@" "$url$path")
  [[ $got == "$status" ]] || fail "$path $*: $got and not $status: $(head -c 500 body)"
  ((got < 400)) || [[ $(header kv-error) ]] || fail "$path $*: $got lacks the header Kv-Error"
}

# put STATUS PATH VALUE [CURL OPTION…]
put() {
  expect "$1" "$2" -X PUT --data-binary "$3" "${@:4}"
}

header() {
  tr -d '\r' <./head | sed -n "s/^$1: //Ip"
}

# watch_into FILE PATH [CURL OPTION…]
watch_into() {
  curl -sSN --globoff "${@:3}" "$url$2" >"$1" 2>"$1.err" 3>&- &
  started+=($!)
  await 10 grep -q synced "$1"
}

metric_is() {
  curl -fsS "$url/metrics" | grep -qx "$1 $2"
}

# start_nginx LOCATION: starts a proxy with this block, and makes `url` point to it.
start_nginx() {
  local address
  address=127.0.0.1:$(free_port)
  cat >nginx.conf <<END
daemon off; master_process off; pid nginx.pid; events {}
http {
  access_log off;
  client_body_temp_path t1; proxy_temp_path t2; fastcgi_temp_path t3; uwsgi_temp_path t4; scgi_temp_path t5;
  server { listen $address; $1 }
}
END
  /usr/sbin/nginx -p "$PWD" -e nginx.log -c nginx.conf 3>&- &
  started+=($!)
  url=http://$address
  await 20 curl -fs -o /dev/null "$url/"
}
