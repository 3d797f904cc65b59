# Sourced by the Makefile's scripts. Finds the JDK and Gradle, and configures pip for quiet, repeatable runs.
REPO=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd -P)
export REPO

say() { printf '%s\n' "$*" >&2; }
die() { say "error: $*"; exit 1; }

is_macos() { [[ $OSTYPE == darwin* ]]; }

# Prints the path of a file without links, or nothing if there is no such file.
real_path() {
  local path=$1 link
  [ -e "$path" ] || return 0
  while link=$(readlink "$path"); do
    [[ $link == /* ]] || link=$(dirname "$path")/$link
    path=$link
  done
  printf '%s/%s\n' "$(CDPATH='' cd -P "$(dirname "$path")" && pwd)" "${path##*/}"
}

# Prints the checksum of its input, with GNU's programs or those of macOS.
checksum() { # md5|sha1|sha256
  if command -v "$1sum" >/dev/null; then
    "$1sum"
  elif [ "$1" = md5 ]; then
    md5 -q
  else
    shasum -a "${1#sha}"
  fi | cut -d' ' -f1
}

property() { sed -n "s/^$1=//p" "$REPO/gradle.properties"; }
BUILD_JAVA=$(property buildJava)
OLDEST_JAVA=$(property javaRelease)

# Prints the home of a JDK: JAVA_HOME, the one on the path, or another that is installed.
find_jdk() { # [LEAST [MOST]], by default that of the build or later
  local home version least=${1:-$BUILD_JAVA} most=${2:-999}
  for home in "${JAVA_HOME:-}" $(printenv "JAVA_HOME_${least}_X64" "JAVA_HOME_${least}_ARM64" || true) \
    "$(real_path "$(command -v javac || true)" | sed 's,/bin/javac$,,')" /usr/lib/jvm/* \
    "$(/usr/libexec/java_home -v "$least" 2>/dev/null || true)" \
    {/opt/homebrew,/usr/local}/opt/openjdk{@$least,}/libexec/openjdk.jdk/Contents/Home; do
    # Apple's /usr/bin/java only starts the Java of JAVA_HOME, so it would start itself.
    if is_macos && [ "$home" = /usr ]; then continue; fi
    [ -n "$home" ] && [ -x "$home/bin/javac" ] || continue
    version=$("$home/bin/javac" -version 2>&1 | sed -n 's/^javac \([0-9]*\).*/\1/p')
    [ "${version:-0}" -ge "$least" ] && [ "$version" -le "$most" ] && { printf '%s' "$home"; return 0; }
  done
  return 1
}

find_oldest_jdk() { find_jdk "$OLDEST_JAVA" "$OLDEST_JAVA"; }

if jdk=$(find_jdk); then
  export JAVA_HOME=$jdk PATH="$jdk/bin:$PATH"
fi
unset jdk

export PIP_ROOT_USER_ACTION=ignore PIP_DISABLE_PIP_VERSION_CHECK=1 PIP_NO_INPUT=1

GRADLE_VERSION=$(sed -n 's/^distributionUrl=.*gradle-\(.*\)-bin.zip/\1/p' "$REPO/gradle/wrapper/gradle-wrapper.properties")
WRAPPER_CACHE=${GRADLE_USER_HOME:-$HOME/.gradle}/wrapper/dists/gradle-$GRADLE_VERSION-bin

# Prints the wrapper if it has its Gradle, or else a Gradle of the same major version that is on the path.
find_gradle() {
  if compgen -G "$WRAPPER_CACHE/*/*.ok" >/dev/null; then
    printf '%s' "$REPO/gradlew"
  else
    [[ $(gradle --version 2>/dev/null) == *"Gradle ${GRADLE_VERSION%%.*}."* ]] && command -v gradle
  fi
}

run_gradle() {
  local gradle
  gradle=$(find_gradle) ||
    die "this needs Gradle $GRADLE_VERSION: run \`make setup\` where it can be downloaded, or put it or micromamba on the path"
  "$gradle" --console=plain "$@"
}
