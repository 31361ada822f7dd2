/**
 * Label on a container that a client will attach to: its terminal size, e.g. `120x40`. The program may query the size
 * before the client has attached.
 */
export const terminalLabel = 'terminal.tessera.io/size';
