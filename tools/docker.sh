#!/bin/bash
# docker.sh up|image|ready|name|down
# Manages the Docker engine and builds server images from local files. Every command is idempotent.
#   up      starts the engine if it is not running, and installs it with apt if it is missing.
#           That engine leaves the machine's firewall and IP forwarding as they are
#   image   builds the test server image from a jlink JRE, busybox and the jar; pulls no base image
#   ready   prepares the image for `make integration`: QUESTDB_IMAGE, which must exist, or the image for SERVER.
#           SERVER=real puts QUESTDB_JAR into an image, with a JRE from the JDK of QUESTDB_JAVA
#   name    prints the name of that image
#   down    removes this checkout's test containers and volumes, and stops the engine if `up` started it,
#           together with its bridge
set -euo pipefail
. "$(dirname "$0")/env.sh"
cd "$REPO"

VERSION=$(sed -n 's/^version=//p' gradle.properties)
TEST_IMAGE=questdb-sf/testserver:$VERSION
REAL_IMAGE=questdb-sf/questdb:real
LABEL=questdb-sf-made-from
STATE=build/docker
TEST_JAR=jvm/testserver/build/libs/questdb-sf-testserver-$VERSION-all.jar
NATIVE=io/questdb/bin/linux-$(uname -m | tr _ -)
mkdir -p "$STATE"

install() { # PACKAGE...
  [ $# -gt 0 ] || return 0
  command -v apt-get >/dev/null || die "apt-get not found: install the equivalents of these Debian packages: $*"
  [ "$(id -u)" = 0 ] || die "not root: install $* and run this again"
  say "docker: apt-get install $*"
  { apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends "$@"; } \
    >"$STATE/apt.log" 2>&1 || { tail -5 "$STATE/apt.log" >&2; die "apt-get failed: see $STATE/apt.log"; }
}

answers() { docker info >/dev/null 2>&1; }

# Prints a process's start time in ticks since boot, or nothing if it has exited.
began() { awk '$3 != "Z" {print $22}' "/proc/$1/stat" 2>/dev/null || true; }

# Prints the pid of the engine that `up` started, if it is still running. The start time guards against pid reuse.
engine() {
  local pid since
  read -r pid since 2>/dev/null <"$STATE/dockerd.pid" || return 1
  [ -n "${since:-}" ] && [ "$(began "$pid")" = "$since" ] && echo "$pid"
}

up() {
  local need=()
  answers && return 0
  [ -z "${DOCKER_HOST:-}" ] || die "no Docker engine answers at DOCKER_HOST=$DOCKER_HOST: start it, or unset DOCKER_HOST"
  ! is_macos || die "no Docker engine answers: start one, such as Docker Desktop"
  command -v dockerd >/dev/null || need+=(docker.io)
  command -v ip >/dev/null || need+=(iproute2)
  install ${need[@]+"${need[@]}"}
  answers && return 0
  [ "$(id -u)" = 0 ] || die "cannot reach a Docker engine, and only root can start one: start it, or join the docker group"
  if ! engine >/dev/null; then
    say "docker: starting dockerd (log in $STATE/dockerd.log)"
    [ -e /sys/class/net/docker0 ] || touch "$STATE/own-bridge"
    # setsid keeps Ctrl-C from reaching dockerd. Ports on loopback go through Docker's proxy, which needs no forwarding.
    setsid nohup dockerd --ip-forward=false --ip-masq=false --iptables=false --ip6tables=false \
      >"$STATE/dockerd.log" 2>&1 </dev/null &
    echo "$! $(began $!)" >"$STATE/dockerd.pid"
  fi
  for _ in $(seq 300); do
    answers && return 0
    engine >/dev/null || break
    sleep 0.1
  done
  tail -5 "$STATE/dockerd.log" >&2
  die "dockerd does not answer: see $STATE/dockerd.log"
}

# Builds a JRE with only the modules that QuestDB needs.
make_jre() { # JDK DIRECTORY
  "$1/bin/jlink" --strip-debug --no-header-files --no-man-pages --output "$2" \
    --add-modules java.base,java.desktop,java.logging,java.management,java.naming,java.sql,jdk.crypto.ec,jdk.management,jdk.unsupported,jdk.zipfs
}

# Copies the shared libraries that the JRE and QuestDB's native code need, as resolved by ldd.
copy_libraries() { # ROOT JAR TEMP-DIRECTORY
  local root=$1 jar=$2 native=$3 file place
  mkdir "$native"
  (cd "$native" && jar xf "$jar" "$NATIVE")
  {
    LD_LIBRARY_PATH="$root/opt/jre/lib:$root/opt/jre/lib/server" ldd "$root/opt/jre/bin/java" \
      "$root"/opt/jre/lib/server/libjvm.so "$root"/opt/jre/lib/lib*.so \
      "$native/$NATIVE"/*.so 2>/dev/null || true
  } | awk '/=> \//{print $3} /^\t\/lib/{print $1}' | grep -vF "$root" | sort -u |
    while read -r file; do
      # The image has no ld.so.conf, so its loader searches only the standard directories.
      [[ $file == /lib* ]] && place=$file || place=/usr/lib/${file##*/}
      mkdir -p "$root$(dirname "$place")"
      cp -L "$file" "$root$place"
    done
  for file in /lib/*-linux-gnu/libnss_files.so.2 /lib/*-linux-gnu/libresolv.so.2; do
    [ ! -e "$file" ] || { mkdir -p "$root$(dirname "$file")" && cp -L "$file" "$root$file"; }
  done
}

# Builds an image from scratch with a JRE, a jar and busybox. Its entry point runs Java with the given arguments.
build_image() { # NAME JAR JDK JAVA-ARGUMENTS-AS-JSON
  local name=$1 jar=$2 jdk=$3 arguments=$4 stamp root applet id
  case $(uname -sm) in
    "Linux x86_64" | "Linux aarch64") ;;
    *) die "the image takes this machine's Java, so it needs Linux on x86_64 or aarch64: set QUESTDB_IMAGE to another image" ;;
  esac
  stamp=$(cat "$jar" "$0" | checksum sha256)
  if [ "$(docker image inspect -f "{{index .Config.Labels \"$LABEL\"}}" "$name" 2>/dev/null)" = "$stamp" ]; then
    return 0
  fi
  [ -x /bin/busybox ] || install busybox-static
  say "docker: building $name (about a minute)"
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  root=$work/root
  mkdir -p "$root"/{bin,etc,tmp,proc,sys,dev,opt,lib64,var/lib/questdb}
  chmod 1777 "$root/tmp"
  make_jre "$jdk" "$root/opt/jre"
  cp "$jar" "$root/opt/server.jar"
  copy_libraries "$root" "$(real_path "$jar")" "$work/native"
  cp /bin/busybox "$root/bin/busybox"
  for applet in sh cat dd df ls rm; do ln -s busybox "$root/bin/$applet"; done
  echo 'root:x:0:0:root:/root:/bin/sh' >"$root/etc/passwd"
  echo 'hosts: files dns' >"$root/etc/nsswitch.conf"
  # Tag last, so that an interrupted build leaves no tagged image.
  id=$(tar -C "$root" -cf - . | docker import \
    -c "LABEL $LABEL=$stamp" \
    -c 'ENV PATH=/bin:/opt/jre/bin QDB_TELEMETRY_ENABLED=false' -c 'EXPOSE 9000' -c 'VOLUME /var/lib/questdb' \
    -c "ENTRYPOINT [\"/opt/jre/bin/java\",\"-Xmx1g\",$arguments]" \
    -)
  docker tag "$id" "$name"
  docker image prune -f --filter "label=$LABEL" >/dev/null # remove earlier builds
}

test_image() {
  [ -f "$TEST_JAR" ] || die "no $TEST_JAR: run \`make build\` first"
  build_image "$TEST_IMAGE" "$TEST_JAR" "$JAVA_HOME" \
    '"-jar","/opt/server.jar","--host","0.0.0.0","--port","9000","--root","/var/lib/questdb"'
}

real_image() {
  local jdk=${QUESTDB_JAVA:-$JAVA_HOME}
  [ -f "${QUESTDB_JAR:-}" ] || die "SERVER=real needs QUESTDB_JAR, the path of a questdb.jar that speaks QWP, or QUESTDB_IMAGE"
  [ -d "$jdk" ] || jdk=$(dirname "$(dirname "$(real_path "$(command -v "$jdk")")")")
  [ -x "$jdk/bin/jlink" ] || die "no $jdk/bin/jlink: set QUESTDB_JAVA to a whole JDK, or QUESTDB_IMAGE to an image"
  build_image "$REAL_IMAGE" "$QUESTDB_JAR" "$jdk" \
    '"--enable-native-access=ALL-UNNAMED","--add-exports=java.base/jdk.internal.vm=ALL-UNNAMED","-cp","/opt/server.jar","io.questdb.ServerMain","-d","/var/lib/questdb"'
}

name() {
  [ -z "${QUESTDB_IMAGE:-}" ] || { echo "$QUESTDB_IMAGE"; return; }
  case ${SERVER:-testserver} in
    testserver) echo "$TEST_IMAGE" ;;
    real) echo "$REAL_IMAGE" ;;
    *) die "SERVER=$SERVER: must be one of testserver, real" ;;
  esac
}

ready() {
  local image
  image=$(name)
  case $image in
    "$TEST_IMAGE") test_image ;;
    "$REAL_IMAGE") real_image ;;
    *) docker image inspect "$image" >/dev/null 2>&1 ||
      die "image $image not found, and this script does not pull: run docker pull $image" ;;
  esac
}

down() {
  local pid id
  if answers; then
    docker ps -aq --filter "label=questdb-sf-tests=$REPO" | while read -r id; do docker rm -fv "$id"; done >/dev/null
    docker volume ls -q --filter "label=questdb-sf-tests=$REPO" | while read -r id; do docker volume rm "$id"; done >/dev/null
  fi
  if pid=$(engine); then
    [ -z "$(docker ps -q 2>/dev/null)" ] || die "not stopping the engine, because other containers are running: see \`docker ps\`"
    say "docker: stopping the engine that was started here"
    kill -TERM "$pid"
    for _ in $(seq 200); do engine >/dev/null || break; sleep 0.1; done
    ! engine >/dev/null || die "dockerd ($pid) did not stop: see $STATE/dockerd.log"
  fi
  # dockerd leaves its bridge behind, and with it a route.
  if [ -e "$STATE/own-bridge" ] && [ -e /sys/class/net/docker0 ] && ! answers; then ip link delete docker0; fi
  rm -f "$STATE/dockerd.pid" "$STATE/own-bridge"
}

case ${1:-} in
  up) up ;;
  image) up; test_image ;;
  ready) up; ready ;;
  name) name ;;
  down) down ;;
  *) die "docker.sh up|image|ready|name|down" ;;
esac
