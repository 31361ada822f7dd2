/** Host-wide settings that the overlay needs, as shell scripts; idempotent. */
export const hostFeatures: Readonly<Record<string, string>> = {
  /**
   * Packets from external clients arrive through a bridge, so reverse path filtering must be off there. The kernel uses the
   * stricter of the global and the device setting: the global value is copied to the other devices, then cleared.
   */
  sources: `if [ "$(cat /proc/sys/net/ipv4/conf/all/rp_filter)" != 0 ]; then
for own in /proc/sys/net/ipv4/conf/*/rp_filter; do
case $own in */tsb*) ;; */all/*) ;; *) [ "$(cat $own)" != 0 ] || cat /proc/sys/net/ipv4/conf/all/rp_filter >$own;; esac
done
echo 0 >/proc/sys/net/ipv4/conf/all/rp_filter
fi`,
  /** Checked periodically, because other programs that apply sysctls may turn it off. */
  forwarding: 'echo 1 >/proc/sys/net/ipv4/ip_forward',
  /**
   * With IPv6 forwarding enabled a host ignores router advertisements unless accept_ra is 2: devices that accepted them
   * before are switched to it.
   */
  ipv6: `if [ "$(cat /proc/sys/net/ipv6/conf/all/forwarding)" = 0 ]; then
for own in /proc/sys/net/ipv6/conf/*/accept_ra; do
[ "$(cat $own)" != 1 ] || echo 2 >$own
done
echo 1 >/proc/sys/net/ipv6/conf/all/forwarding
fi`,
};
