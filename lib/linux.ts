/** The names of Linux's signals and capabilities. */

/** By number, from 1, on x86, arm and most other architectures. */
export const signalNames: readonly string[] = `HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV
  USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR
  SYS`.split(/\s+/);
const otherSignalNames: Readonly<Record<string, string>> = { IOT: 'ABRT', CLD: 'CHLD', POLL: 'IO' };
const realtimeMin = 34;
export const signalMax = 64;

/** The number of `SIGTERM`, `term`, `15`, `RTMIN+3` or `SIGRTMAX-1`; undefined if there is no such signal. */
export function findSignal(name: string): number | undefined {
  const text = name.toUpperCase().replace(/^SIG/, '');
  const [, end, offset = 0] = /^RT(MIN|MAX)([+-]\d{1,2})?$/.exec(text) ?? [];
  const number =
    end !== undefined
      ? (end === 'MIN' ? realtimeMin : signalMax) + Number(offset)
      : /^\d{1,2}$/.test(text)
        ? Number(text)
        : signalNames.indexOf(otherSignalNames[text] ?? text) + 1;
  return number >= 1 && number <= signalMax ? number : undefined;
}

const capabilities = (names: string): readonly string[] =>
  names.split(/\s+/).map((name) => `CAP_${name}`);

/** Docker's defaults: enough for images that start as root and drop privileges. */
export const defaultCapabilities = capabilities(`AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL
  MKNOD NET_BIND_SERVICE NET_RAW SETFCAP SETGID SETPCAP SETUID SYS_CHROOT`);

/** Every capability of Linux 5.9 and later, in numeric order. */
export const allCapabilities = capabilities(`CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID KILL
  SETGID SETUID SETPCAP LINUX_IMMUTABLE NET_BIND_SERVICE NET_BROADCAST NET_ADMIN NET_RAW IPC_LOCK
  IPC_OWNER SYS_MODULE SYS_RAWIO SYS_CHROOT SYS_PTRACE SYS_PACCT SYS_ADMIN SYS_BOOT SYS_NICE
  SYS_RESOURCE SYS_TIME SYS_TTY_CONFIG MKNOD LEASE AUDIT_WRITE AUDIT_CONTROL SETFCAP MAC_OVERRIDE
  MAC_ADMIN SYSLOG WAKE_ALARM BLOCK_SUSPEND AUDIT_READ PERFMON BPF CHECKPOINT_RESTORE`);

/** `ALL`, or the name as in `allCapabilities`; undefined if there is no such capability. Case and `CAP_` are optional. */
export function findCapability(name: string): string | undefined {
  const upper = name.toUpperCase();
  return upper === 'ALL'
    ? upper
    : allCapabilities.find((one) => [upper, `CAP_${upper}`].includes(one));
}
