/**
 * `make build`: bundles tsctl and tesserad into build/, with code splitting so that a command loads only what it needs.
 * The launchers in bin/ prefer the bundles; `make clean` removes them. Usage: build.ts [DIRECTORY], which must be inside the
 * project, because the bundles load some npm packages at run time. With `client` after it, only the tsctl of the package
 * tessera-client is bundled, into any directory.
 */
import {
  constants,
  copyFileSync,
  cpSync,
  globSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
} from 'node:fs';
import { basename, join, relative, resolve } from 'node:path';
import { build } from 'esbuild';
import { buildVersion } from './build-version.ts';
import { buildWeb } from './build-web.ts';
import { project, requireNode, secondsSince } from './steps.ts';

/** Bundled CommonJS packages need `require`, which ES modules do not have. */
const banner = `import { createRequire as tesseraRequire } from 'node:module';
const require = tesseraRequire(import.meta.url);`;

const version = buildVersion(project);
const target = resolve(project, process.argv[2] ?? 'build');
/** The dashboard, once the first bundle has it. */
let page: string | undefined;

async function bundle(
  name: string,
  entry: string,
  scripts: string,
  node = 'node26',
): Promise<void> {
  const startedAt = performance.now();
  const final = join(target, name);
  const outdir = `${final}.new`;
  rmSync(outdir, { recursive: true, force: true });
  await build({
    absWorkingDir: project,
    entryPoints: { main: entry },
    outdir,
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    // Prefer ES modules: bundled CommonJS packages have no named exports.
    mainFields: ['module', 'main'],
    target: node,
    minifySyntax: true,
    legalComments: 'none',
    banner: { js: banner },
    define: { BUILD_VERSION: JSON.stringify(version) },
    // Only for gRPC's debugging services, which we do not offer.
    external: ['@grpc/proto-loader'],
    logLevel: 'warning',
  });
  // For lib/script-file-io.ts. Two scripts with the same name fail the build.
  for (const file of globSync(scripts, { cwd: project }))
    copyFileSync(join(project, file), join(outdir, basename(file)), constants.COPYFILE_EXCL);
  const files = readdirSync(outdir).map((file) => statSync(join(outdir, file)).size);
  const kilobytes = Math.round(files.reduce((sum, size) => sum + size, 0) / 1000);
  // For gateway/dashboard/files-io.ts.
  if (page === undefined) await buildWeb(join(outdir, 'web'));
  else cpSync(page, join(outdir, 'web'), { recursive: true });
  page = join(final, 'web');
  rmSync(final, { recursive: true, force: true });
  renameSync(outdir, final);
  console.log(
    `build: ${relative(project, final)}: ${files.length} files, ${kilobytes} kB (${secondsSince(startedAt)})`,
  );
}

requireNode();
const clientScripts = '{cli,client}/**/*.{sh,zsh,fish}';
if (process.argv[3] === 'client')
  await bundle('tsctl', 'packaging/client-main.ts', clientScripts, 'node22');
else {
  await bundle('tsctl', 'cli/main.ts', clientScripts);
  await bundle('tesserad', 'daemon/main.ts', '{agent,daemon,manager}/**/*.{sh,lua}');
}
