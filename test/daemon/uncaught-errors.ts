import { spawnSync } from 'node:child_process';
import test from 'ava';

const handlers = new URL('../../daemon/uncaught-errors-io.ts', import.meta.url).href;

/** Leaks a handle, and once that is logged, throws another error with the same code. */
const program = `
import { open } from 'node:fs/promises';
import { handleUncaughtErrors } from '${handlers}';
const collecting = setInterval(gc, 10);
const warn = (message) => {
  console.log(message);
  clearInterval(collecting);
  setImmediate(() => { throw Object.assign(new Error('other'), { code: 'ERR_INVALID_STATE' }); });
};
const error = (message, { err }) => console.log(message, err.message.slice(0, 20));
handleUncaughtErrors({ warn, error }, { counter: (name) => ({ inc: () => console.log(name) }) });
void open('/dev/null');
`;

test('a leaked file handle is counted and logged, and any other uncaught error ends the daemon', (t) => {
  const args = ['--expose-gc', '--input-type=module', '--eval', program];
  const { stdout, status } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  t.deepEqual(stdout.trim().split('\n'), [
    'tessera_leaked_file_handles_total',
    'a file was left open: please report this bug',
    'uncaught exception other',
  ]);
  t.is(status, 1);
});
