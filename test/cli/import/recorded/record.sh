#!/bin/sh
# Prints answers.json. DOCKER_HOST must be the socket of a new dockerd that can be thrown away.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
cd "$(mktemp -d)"
create() { docker service create --detach --no-resolve-image "$@"; }
{
  docker swarm init --advertise-addr 127.0.0.1
  # On a drained node no containers start.
  docker node update --availability drain --label-add zone=a "$(docker node ls -q)"
  docker network create --driver overlay --attachable edge
  docker network create --driver overlay unused
  printf 'Welcome' | docker config create banner -
  printf 'token' | docker secret create token -
  printf 'never sent' >key
  printf 'root %s;\n' "\$document_root" >site
  printf '\211PNG\000\377' >logo
  cp "$here/shop.yaml" "$here/blog.yaml" .
  docker stack deploy --resolve-image never -c shop.yaml shop
  docker stack deploy --resolve-image never -c blog.yaml blog
  create --name proxy --network name=edge,alias=front --publish 80:80 --secret token \
    --group 44 --dns-option ndots:2 --limit-pids 100 --tty --env UNSET \
    --mount 'type=volume,source=certs-{{.Task.Slot}},target=/certs' \
    --mount type=bind,source=/mnt,target=/mnt,bind-propagation=rslave proxy:3
  create --name Probe --network host --restart-condition none probe:1
  create --name migrate --mode replicated-job --replicas 6 --max-concurrent 2 migrate:1 up
  sleep 1
} >&2
# Services refer to the host network by an ID that is not in the list of networks.
host=$(docker service inspect --format '{{(index .Spec.TaskTemplate.Networks 0).Target}}' Probe)
separator='{'
for path in services networks "networks/$host" configs secrets nodes; do
  printf '%s"/%s":' "$separator" "$path"
  curl --silent --fail --unix-socket "${DOCKER_HOST#unix://}" "http://docker/$path"
  separator=,
done
echo '}'
rm -r "$PWD"
