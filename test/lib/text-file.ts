/** Reading text files that users write, and making the folders that they name. */
import { execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { appendFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { makeFolders, makeFoldersSync } from '#lib/folders-io';
import { readTextFile, readTextFileSync } from '#lib/text-file-io';

const folder = mkdtempSync(join(tmpdir(), 'tessera-text-'));
test.after.always(() => rmSync(folder, { recursive: true }));

const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

let files = 0;
function fileOf(content: string | Buffer): string {
  const path = join(folder, `${++files}.env`);
  writeFileSync(path, content);
  return path;
}

const texts: Readonly<Record<string, readonly [bytes: string | Buffer, text: string]>> = {
  'UTF-8': ['A=Grüße\n', 'A=Grüße\n'],
  'UTF-8 with a byte-order mark': ['\ufeffA=ü\n', 'A=ü\n'],
  'UTF-16 as Windows saves it': [utf16('\ufeffA=Grüße\r\n'), 'A=Grüße\r\n'],
  'big-endian UTF-16': [utf16('\ufeffA=ü').swap16(), 'A=ü'],
  'text without a final newline': ['A=1', 'A=1'],
  'classic Mac OS line ends': ['A=1\rB=2\r', 'A=1\nB=2\n'],
  'zero bytes': ['', ''],
};

for (const [title, [bytes, text]] of Object.entries(texts))
  test(`a file of ${title} is read`, async (t) => {
    const path = fileOf(bytes);
    t.is(await readTextFile(path), text);
    t.is(readTextFileSync(path), text);
  });

const refused: Readonly<Record<string, readonly [bytes: Buffer, message: RegExp]>> = {
  'Latin-1': [
    Buffer.from('A=1\nB=2\nCITY=Zürich\n', 'latin1'),
    /:3: invalid UTF-8 at character 7: save the file as UTF-8$/,
  ],
  'UTF-16 without a byte-order mark': [
    utf16('LEVEL=info and more'),
    /:1: the file looks like UTF-16/,
  ],
  'UTF-16 that is cut off': [utf16('\ufeffA=1').subarray(0, 7), /:1: invalid UTF-16/],
  'UTF-32': [Buffer.from([0xff, 0xfe, 0, 0, 65, 0, 0, 0]), /:1: the file is UTF-32/],
  'NUL characters': [Buffer.from('A=1\nB=\0'), /:2: NUL character/],
};

for (const [title, [bytes, message]] of Object.entries(refused))
  test(`a file of ${title} is rejected with the line number`, async (t) => {
    const path = fileOf(bytes);
    await t.throwsAsync(readTextFile(path), { code: 'INVALID_ARGUMENT', message });
    t.throws(() => readTextFileSync(path), { code: 'INVALID_ARGUMENT', message });
  });

test('directories and missing files are rejected with the reason', async (t) => {
  const cases: readonly (readonly [string, RegExp])[] = [
    [folder, /: is a directory$/],
    [join(folder, 'none'), /none: no such file$/],
    [join(fileOf('x'), 'y'), /: a component of the path is not a directory$/],
  ];
  for (const [path, message] of cases) {
    await t.throwsAsync(readTextFile(path), { message });
    t.throws(() => readTextFileSync(path), { message });
  }
});

test('a file of 1 GiB and an endless device are rejected immediately', async (t) => {
  const large = fileOf('');
  truncateSync(large, 1 << 30);
  const message = /: larger than 1048576 bytes$/;
  await t.throwsAsync(readTextFile(large), { message });
  t.throws(() => readTextFileSync(large), { message });
  await t.throwsAsync(readTextFile('/dev/zero'), { message });
});

test('a named pipe is read to its end, even if its writer starts late', async (t) => {
  const pipe = join(folder, 'pipe');
  execFileSync('mkfifo', [pipe]);
  const reading = readTextFile(pipe);
  await appendFile(pipe, 'A=1\n');
  t.is(await reading, 'A=1\n');
  t.throws(() => readTextFileSync(pipe), { message: /: not a regular file$/ });
});

test('waiting for a pipe without a writer can be aborted', async (t) => {
  const pipe = join(folder, 'silent');
  execFileSync('mkfifo', [pipe]);
  const interrupt = new AbortController();
  const reading = readTextFile(pipe, { signal: interrupt.signal });
  interrupt.abort(new Error('SIGINT'));
  await t.throwsAsync(reading, { message: /SIGINT/ });
});

test("a shell's <(command) may print nothing, or print late", (t) => {
  const script = join(folder, 'read.ts');
  const module = join(import.meta.dirname, '../../lib/text-file-io.ts');
  writeFileSync(
    script,
    `import { readTextFile } from ${JSON.stringify(module)};
for (const path of process.argv.slice(2)) console.log(JSON.stringify(await readTextFile(path)));`,
  );
  const line = `"$NODE" "$SCRIPT" <(:) <(sleep 0.1; echo A=1)`;
  const env = { ...process.env, NODE: process.execPath, SCRIPT: script };
  t.is(execFileSync('bash', ['-c', line], { env }).toString(), '""\n"A=1\\n"\n');
});

test('waiting for standard input can be aborted', async (t) => {
  const script = `
    const { readTextFile } = await import(${JSON.stringify(import.meta.resolve('#lib/text-file-io'))});
    const interrupt = new AbortController();
    const read = readTextFile('-', { signal: interrupt.signal }).then(() => 'read', String);
    interrupt.abort(new Error('SIGINT'));
    console.log('aborted');
    console.log(await read);
    process.exit();`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', script]);
  t.teardown(() => child.kill('SIGKILL'));
  let out = '';
  for await (const chunk of child.stdout) {
    out += String(chunk);
    // A reader that is still waiting gets an empty string.
    child.stdin.end();
  }
  t.is(out, 'aborted\nError: SIGINT\n');
});

test('folders are made with their parents, and one that cannot be made fails', async (t) => {
  for (const make of [makeFolders, makeFoldersSync]) {
    const made = (path: string): Promise<void> => Promise.resolve().then(() => make(path, 0o700));
    const path = join(folder, make.name, 'a/b');
    await Promise.all([made(path), made(path)]);
    t.is(statSync(path).mode & 0o777, 0o700);
    writeFileSync(join(path, 'file'), '');
    await t.throwsAsync(made(join(path, 'file')), { code: 'EEXIST' });
    await t.throwsAsync(made(join(path, 'file/below')), { code: 'ENOTDIR' });
    await t.throwsAsync(made('/proc/nope/below'), { code: 'ENOENT' });
  }
});
