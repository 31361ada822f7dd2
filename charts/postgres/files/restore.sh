# Replaces the database's contents with a backup, in one transaction.
set -eu
export PGPASSWORD="$(cat /run/secrets/password)"
name=$1
[ "$name" != latest ] || name=$(ls /backups | grep '\.dump$' | sort | tail -n 1)
if [ ! -s "/backups/$name" ]; then
  echo "there is no backup $name: $(ls /backups)" >&2
  exit 1
fi
pg_restore --clean --if-exists --no-owner --single-transaction --dbname="$PGDATABASE" "/backups/$name"
echo "restored: $name"
