/** A process that changes the files of a folder at random. In Python, since Node.js has no mmap and no extended attributes. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';

/**
 * Arguments: seed, a folder for links to point to. Each line of input is a number of changes, or 'forever'. There are few
 * names, sizes and times, so that different files often look the same.
 */
const program = `
import ctypes, mmap, os, random, shutil, stat, struct, sys, time
r, outside, maps, undo = random.Random(int(sys.argv[1])), sys.argv[2], [], []
libc = ctypes.CDLL(None)
def entries(kind):
    found = sorted(os.path.join(at, name) for at, folders, files in os.walk('.') for name in folders + files)
    return [path for path in found if kind(os.lstat(path).st_mode)]
def file(): return r.choice(entries(stat.S_ISREG))
def folder(): return r.choice(entries(stat.S_ISDIR))
def either(): return r.choice([file, folder])()
def name(names='abcdef'): return os.path.join(r.choice(['.'] + entries(stat.S_ISDIR)), r.choice(names))
def free():
    path = name()
    if os.path.islink(path): os.unlink(path)
    return path
def inside(*paths): return not any(os.path.realpath(os.path.dirname(x)).startswith(outside) for x in paths)
def old(path): os.utime(path, (1e9, 1e9))
def create(path=None):
    path = path or free()
    with open(path, 'wb') as f: f.write(r.randbytes(r.choice([8192, 8192, 8192, 0, 70000])))
    if r.random() < 0.8: old(path)
def patch(data):
    path = file(); before = os.stat(path)
    with open(path, 'r+b') as f: f.seek(max(0, before.st_size - len(data))); f.write(data)
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))
def patch_end(): patch(r.randbytes(100))
def exchange(a, b): libc.renameat2(-100, a.encode(), -100, b.encode(), 2)
def swap(): pick = r.choice([file, folder, either]); exchange(pick(), pick())
def swap_for_a_while(): pair = folder(), folder(); exchange(*pair); undo.append(lambda: inside(*pair) and exchange(*pair))
def leave_for_a_while():
    path = folder(); os.rename(path, path + '.away')
    if r.random() < 0.5: os.symlink(outside, path)
    def back():
        if not inside(path): return
        if os.path.islink(path): os.unlink(path)
        os.rename(path + '.away', path)
    undo.append(back)
def separate():
    path = file(); shutil.copy2(path, 'new'); os.rename('new', path)
def open_map():
    with open(file(), 'r+b') as f: maps.append(mmap.mmap(f.fileno(), 0))
    write_map()
def write_map():
    m = r.choice(maps)
    if m.size() > 0: m[0] = r.randrange(256)
def acl():
    rules = [(1, 6, 0), (2, r.randrange(8), 1234), (4, 4, 0), (16, 7, 0), (32, 0, 0)]
    os.setxattr(either(), 'system.posix_acl_access', struct.pack('<I', 2) + b''.join(struct.pack('<HHI', *x) for x in rules))
changes = [
    create, create, swap, swap_for_a_while, leave_for_a_while, separate, open_map, write_map, write_map, acl,
    patch_end, lambda: patch(bytes(5000)),
    lambda: os.mkdir(name()), lambda: os.rename(either(), name()), lambda: os.unlink(file()),
    lambda: r.random() < 0.3 and shutil.rmtree(folder()), lambda: os.truncate(file(), r.choice([0, 100, 8192, 300000])),
    lambda: os.link(file(), name()), lambda: os.link(file(), name()), lambda: os.symlink(outside, name()),
    lambda: os.mkfifo(name('p')), lambda: os.chmod(either(), r.choice([0o700, 0o755, 0o2750])),
    lambda: os.chown(either(), r.randrange(3), r.randrange(3)),
    lambda: os.setxattr(either(), 'user.note', r.randbytes(r.choice([4, 100]))), lambda: os.removexattr(either(), 'user.note'),
]
# With all kinds of changes at once, every folder is soon in doubt and compared in full, which hides mistakes.
if r.random() < 0.8: changes = r.sample(changes, 5) + [r.choice([write_map, separate, swap_for_a_while, patch_end])]
def change():
    try: (undo.pop() if undo and r.random() < 0.5 else r.choice(changes))()
    except (OSError, IndexError, ValueError): pass
for path in ['x', 'y', 'x/x', 'x/y', 'y/x', 'y/y']:
    os.mkdir(path)
    for one in 'abc': create(os.path.join(path, one))
for one in r.choice(['', 'def']): os.link(file(), name(one))
for _ in range(3):
    try: open_map()
    except ValueError: pass
for line in sys.stdin:
    if line == 'forever\\n':
        print(flush=True)
        while True: change(); time.sleep(r.random() / 50)
    for _ in range(int(line)): change()
    print(flush=True)
`;

export class RandomWriter {
  readonly #child;
  readonly #answers;
  readonly #closed;

  constructor(folder: string, seed: number, outside: string) {
    this.#child = spawn('/usr/bin/python3', ['-S', '-c', program, String(seed), outside], {
      cwd: folder,
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    this.#closed = once(this.#child, 'close');
    this.#answers = createInterface(this.#child.stdout)[Symbol.asyncIterator]();
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  async change(count: number | 'forever'): Promise<void> {
    this.#child.stdin.write(`${count}\n`);
    if ((await this.#answers.next()).done === true) throw new Error('the writer has exited');
  }

  async stop(): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#closed;
  }
}
