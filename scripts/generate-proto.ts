/**
 * Generates proto/gen/<name>.ts from proto/<package>/*.proto: readonly types, a codec for each message based on protobufjs'
 * Writer and Reader, and method tables for grpc-js. `--check` fails if the generated files are out of date.
 *
 * Alternatives: messages of pbjs' static modules are class instances with defaults on the prototype, so `{ ...task, nodeId }`
 * loses every unset field; protobuf-es takes 1.8 times as long.
 */
import { mkdirSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import protobuf from 'protobufjs';
import { printNamespace } from './proto-printer.ts';

const root = join(import.meta.dirname, '..');
const outputs = [
  { source: 'proto/tessera', output: 'proto/gen/tessera.ts', keepsUnknown: true },
  // Only the fields in use are declared there.
  { source: 'proto/containerd', output: 'proto/gen/containerd.ts', keepsUnknown: false },
];

function protoFiles(folder: string): string[] {
  return readdirSync(folder)
    .toSorted()
    .flatMap((name) => {
      const path = join(folder, name);
      if (statSync(path).isDirectory()) return protoFiles(path);
      return path.endsWith('.proto') ? [path] : [];
    });
}

function generate(source: string, keepsUnknown: boolean): string {
  const files = protoFiles(join(root, source));
  const parsed = new protobuf.Root();
  // Import paths are relative to proto/; every imported file is already in the list.
  for (const file of files) protobuf.parse(readFileSync(file, 'utf8'), parsed);
  parsed.resolveAll();
  return printNamespace(parsed, keepsUnknown);
}

const isCheck = process.argv.includes('--check');
let stale = 0;
for (const { source, output, keepsUnknown } of outputs) {
  const text = generate(source, keepsUnknown);
  const path = join(root, output);
  if (isCheck) {
    if (readFileSync(path, 'utf8') !== text) {
      console.error(`${output} is out of date with ${source}: run \`npm run proto\``);
      stale++;
    }
    continue;
  }
  mkdirSync(join(root, 'proto/gen'), { recursive: true });
  writeFileSync(path, text);
}
process.exit(stale === 0 ? 0 : 1);
