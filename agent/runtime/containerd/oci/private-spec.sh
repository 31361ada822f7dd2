#!/bin/sh
# Stands in for the OCI runtime $runtime, for a container whose spec has secrets. containerd knows only a spec without a
# command. Before the container is created, its bundle gets a link to the real one, which lies next to this script.
set -eu
previous=
for word; do
  if [ "$previous" = --bundle ]; then ln -sf "${0%.sh}" "$word/config.json"; fi
  previous=$word
done
exec "${runtime:?}" "$@"
