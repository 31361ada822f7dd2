/**
 * Bash lines that connect file descriptor 3 to a task's port, or exit with code 1. Arguments: port, the task's
 * address.
 */
export const connectLines = String.raw`
for address in 127.0.0.1 "$2" ::1; do
  [ -n "$address" ] && exec 3<>"/dev/tcp/$address/$1" && break
done 2>/dev/null
if ! [ -e /dev/fd/3 ]; then echo "nothing accepts connections on port $1"; exit 1; fi
`;
