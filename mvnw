#!/bin/sh
# Runs Maven at the version that the build was tried with, on a JDK 25, fetching that Maven once.
# It is taken through an installed `mvn` (and so through whatever registry that one is set up for),
# or else from Apache's archive.
set -e
version=3.10.3
sha512=7d3df2acfb4fd2a6e0e2bd19509e336484cc7c205e6c26bdba4cf5656a6513ee64d97e8de0350eb484b8e905c9b4b0058b9a14086293fed788599b593a3c16ff
here=$(cd "$(dirname "$0")" && pwd)
JAVA_HOME=$("$here/bin/java-home")
export JAVA_HOME
dists="${MAVEN_USER_HOME:-$HOME/.m2}/wrapper/dists"
home="$dists/apache-maven-$version"
if [ ! -x "$home/bin/mvn" ]; then
    mkdir -p "$dists"
    fetched=$(mktemp -d "$dists/fetch.XXXXXX")
    trap 'rm -rf "$fetched"' EXIT
    archive="apache-maven-$version-bin.tar.gz"
    if command -v mvn >/dev/null 2>&1; then
        (cd "$fetched" && mvn -q -B dependency:copy "-Dartifact=org.apache.maven:apache-maven:$version:tar.gz:bin" \
            "-DoutputDirectory=$fetched") || true
    fi
    if [ ! -f "$fetched/$archive" ]; then
        url="https://archive.apache.org/dist/maven/maven-3/$version/binaries/$archive"
        if command -v curl >/dev/null 2>&1; then
            curl -fsSL -o "$fetched/$archive" "$url"
        else
            wget -q -O "$fetched/$archive" "$url"
        fi
    fi
    echo "$sha512  $fetched/$archive" | sha512sum -c --quiet - || {
        echo "mvnw: $archive is not what it should be" >&2
        exit 1
    }
    tar -xzf "$fetched/$archive" -C "$fetched"
    mv "$fetched/apache-maven-$version" "$home" 2>/dev/null || [ -x "$home/bin/mvn" ]
    rm -rf "$fetched"
    trap - EXIT
fi
exec "$home/bin/mvn" "$@"
