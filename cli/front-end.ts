import { humanBytes } from '#lib';
import type { FrontEnd, ImageStep } from '#client/front-end';
import { warner } from './cli.ts';
import type { Cli } from './cli.ts';
import { flagOf } from './flags/shared-flags.ts';
import { imageDisplay } from './image/image-progress.ts';

/** `isQuiet`: without the progress of transfers. */
export function frontEnd(cli: Cli, isQuiet = false): FrontEnd {
  const { terminal, clock, signal, env } = cli;
  let show = imageDisplay(cli, isQuiet);
  const report = (step: ImageStep): void => {
    if (step.kind === 'progress') return show(step.progress);
    show = imageDisplay(cli, isQuiet);
    if (step.kind === 'build') terminal.err(`Building ${step.image} with ${step.builder}\n`);
    else if (step.kind === 'buildOutput') terminal.err(step.bytes);
    else if (!isQuiet)
      terminal.out(
        `${step.images}: sending ${step.missingLayers} of ${step.layers} layers, ${humanBytes(step.missingBytes)}\n`,
      );
  };
  const connect = () => cli.connect();
  return { clock, signal, env, nameOf: flagOf, connect, warn: warner(cli), report };
}
