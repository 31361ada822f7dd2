import type { Clock } from '#lib';
import type { ImageProgress } from '#proto';
import type { Connection } from './connection.ts';

export type ImageStep =
  | { readonly kind: 'build'; readonly image: string; readonly builder: string }
  | { readonly kind: 'buildOutput'; readonly bytes: Uint8Array }
  | ({ readonly kind: 'send'; readonly images: string } & Readonly<
      Record<'layers' | 'missingLayers' | 'missingBytes', number>
    >)
  | { readonly kind: 'progress'; readonly progress: ImageProgress };

/** What converting a checkout, and building and sending its images, need from the program that does it. */
export interface FrontEnd {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** The environment of builders. */
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The name that its users know for a setting, for messages. */
  readonly nameOf: (setting: string) => string;
  readonly connect: () => Promise<Connection>;
  readonly warn: (text: string) => void;
  readonly report: (step: ImageStep) => void;
}
