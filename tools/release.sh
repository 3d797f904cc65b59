#!/bin/bash
# release.sh [--dry-run | --publish]
# Checks the release prerequisites, builds HEAD twice and compares the results. --publish then signs, uploads and tags;
# a dry run only prints those commands. If a check fails, exits 1 before anything is uploaded.
set -euo pipefail
. "$(dirname "$0")/env.sh"
cd "$REPO"

publish=
case "${1:---dry-run}" in
  --dry-run) ;;
  --publish) publish=yes ;;
  *) die "usage: release.sh [--dry-run | --publish]" ;;
esac

version=$(sed -n 's/^version=//p' gradle.properties)
url=$(sed -n 's/^projectUrl=//p' gradle.properties)
modules="engine spark bundle standalone" # The test server is only in the Python package.
work=build/release

wrong=0
todo=0
wrong() { say "WRONG: $*"; wrong=$((wrong + 1)); }
# Records a problem that blocks publishing but not a dry run.
todo() { say "before publishing: $*"; todo=$((todo + 1)); }
# Runs a publishing command, or prints it in a dry run.
act() {
  if [ "$publish" ]; then "$@"; else say "would run: $*"; fi
}

check_sources() {
  [[ $version =~ ^[0-9]+\.[0-9]+\.[0-9]+$ ]] || wrong "version '$version' in gradle.properties is not X.Y.Z"
  grep -q '^dynamic = \["version"\]$' pyproject.toml ||
    wrong "pyproject.toml sets its own version: set it only in gradle.properties"
  if grep -qxF "## [$version] - Unreleased" CHANGELOG.md; then
    todo "replace Unreleased in CHANGELOG.md with the date"
  elif ! grep -qE "^## \[${version//./[.]}\] - [0-9]{4}-[0-9]{2}-[0-9]{2}$" CHANGELOG.md; then
    wrong "CHANGELOG.md has no section '## [$version] - YYYY-MM-DD' or '## [$version] - Unreleased'"
  fi
  [ -d "tests/compat/baselines/${version//./_}" ] ||
    todo "record what $version offers: see docs/internals/development.md, Release"
  [ -z "$(git status --porcelain --untracked-files=no)" ] ||
    todo "commit your changes: the release builds HEAD, and these files differ from it: $(git diff --name-only HEAD | xargs)"
  ! git rev-parse -q --verify "refs/tags/v$version" >/dev/null ||
    todo "tag v$version exists already: raise version in gradle.properties"
  [[ $url != *.example* ]] || todo "set projectUrl in gradle.properties: '$url' is a placeholder"
}

# Builds a clean clone of HEAD in DIRECTORY.
build() { # DIRECTORY UMASK TIME_ZONE
  say "release: build in $1"
  rm -rf "$1"
  git clone -q . "$1"
  ln -s "$REPO/.venv" "$1/.venv"
  (umask "$2" && TZ=$3 GRADLE_OPTS=-Dorg.gradle.daemon=false "$1/tools/build.sh" >/dev/null) || die "the build in $1 failed"
  # Skip Maven's repository metadata, which contains timestamps.
  (cd "$1/build" && find m2 dist -type f ! -name 'maven-metadata*' | sort |
    while read -r file; do
      sum=$(checksum sha256 <"$file")
      echo "$sum  $file"
    done) >"$1.sha256"
}

# Checks Maven Central's requirements, and that this version's wheel and sdist exist.
check_artifacts() { # DIRECTORY
  local module file tag
  for module in $modules; do
    file=$1/build/m2/org/questdbsf/questdb-sf-$module/$version/questdb-sf-$module-$version
    for tag in name description url license developer scm connection; do
      grep -q "<$tag>." "$file.pom" || grep -q "<$tag>$" "$file.pom" || wrong "$file.pom has no <$tag>"
    done
    for file in "$file".jar "$file"-sources.jar "$file"-javadoc.jar; do
      [ -s "$file" ] || wrong "$file was not built"
    done
  done
  for file in "questdb_sf-$version-py3-none-any.whl" "questdb_sf-$version.tar.gz"; do
    [ -s "$1/build/dist/$file" ] || wrong "$1/build/dist/$file was not built: does the package have another version?"
  done
}

# Builds Central's upload bundle: a ZIP in repository layout with signatures and checksums.
central_bundle() { # DIRECTORY
  local module file target
  rm -rf "$work/central"
  for module in $modules; do
    target=org/questdbsf/questdb-sf-$module/$version
    mkdir -p "$work/central/$target"
    for file in .pom .jar -sources.jar -javadoc.jar; do
      file=$work/central/$target/questdb-sf-$module-$version$file
      cp "$1/build/m2/$target/$(basename "$file")" "$file"
      act gpg --batch --yes --armor --detach-sign "$file"
      checksum md5 <"$file" >"$file.md5"
      checksum sha1 <"$file" >"$file.sha1"
    done
  done
  jar --create --no-manifest --file "$work/central-$version.zip" -C "$work/central" org
}

# Passes the token on stdin to keep it out of the process list.
upload_to_central() { # ZIP
  printf 'header = "Authorization: Bearer %s"\n' "$CENTRAL_TOKEN" |
    curl --config - --fail --silent --show-error --form "bundle=@$1" "$CENTRAL_URL?name=questdb-sf-$version&publishingType=USER_MANAGED"
}

check_sources
if [ "$publish" ]; then
  [ $((wrong + todo)) = 0 ] || die "nothing was published"
  [ -n "${CENTRAL_URL:-}" ] && [ -n "${CENTRAL_TOKEN:-}" ] || die "set CENTRAL_URL and CENTRAL_TOKEN, see docs/internals/development.md"
  .venv/bin/python -m twine --version >/dev/null || die "twine is missing: .venv/bin/python -m pip install twine"
fi

mkdir -p "$work"
build "$work/first" 022 UTC
build "$work/second" 077 Asia/Tokyo
if different=$(diff "$work/first.sha256" "$work/second.sha256"); then
  say "release: $(grep -c . "$work/first.sha256") files are identical in both builds"
else
  wrong "these files differ between two builds of the same commit: $(awk '/^</ {print $3}' <<<"$different" | xargs)"
fi
check_artifacts "$work/first"
[ "$wrong" = 0 ] || die "nothing was published, $wrong things are wrong"

central_bundle "$work/first"
act upload_to_central "$work/central-$version.zip"
act .venv/bin/python -m twine upload "$work/first/build/dist/questdb_sf-$version-py3-none-any.whl" \
  "$work/first/build/dist/questdb_sf-$version.tar.gz"
act git tag --sign --message "questdb-sf $version" "v$version"
act git push origin "v$version"
if [ "$publish" ]; then
  say "release: $version is uploaded and tagged. Now release the bundle on Central's website"
else
  say "release: dry run of $version at $(git rev-parse --short HEAD) complete, $todo things to do before publishing; $work has the files"
fi
