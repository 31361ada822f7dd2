/**
 * Keeps in the notes of a job what `docker create` was given, as far as the job's spec cannot tell it, and the settings that its
 * image had then. Whoever writes a spec can write any notes, so they choose only how a setting of the spec is spelled. Pure.
 */
import * as v from 'valibot';
import type { ServiceSpec } from '#proto';
import { isZero } from '../http/schema.ts';
import { containerNotePrefix } from '../specs/notes.ts';
import type { Container } from './container.ts';
import { createSchema } from './create-schema.ts';
import type { CreateBody } from './create-schema.ts';
import { imageSettingsSchema } from './image-settings.ts';
import type { ImageSettings } from './image-settings.ts';

export interface Written {
  readonly given: CreateBody;
  readonly image: ImageSettings;
}

/** Only deployers get the notes whose names end in `.Options`. */
export function withWritten(spec: ServiceSpec, { given, image }: Written): ServiceSpec {
  const { Image, Entrypoint, ExposedPorts, Volumes, AttachStdin, AttachStdout } = given;
  const { AttachStderr, StdinOnce, StopSignal, HostConfig: host = {} } = given;
  const { Binds, Tmpfs, ShmSize, Mounts, PortBindings, SecurityOpt, NetworkMode, Init } = host;
  const { CapAdd, CapDrop } = host;
  const { Env, Cmd, Entrypoint: imageEntrypoint, Healthcheck, ...open } = image;
  const notes = {
    Config: {
      ...{ Image, ExposedPorts, Volumes, AttachStdin, AttachStdout, AttachStderr, StdinOnce },
      ...{ StopSignal, Entrypoint: Entrypoint?.[0] === '' ? [''] : undefined },
    },
    HostConfig: {
      Binds,
      Tmpfs,
      ShmSize,
      PortBindings,
      SecurityOpt,
      NetworkMode,
      Init,
      CapAdd,
      CapDrop,
    },
    'HostConfig.Options': { Mounts },
    Image: open,
    'Image.Options': { Env, Cmd, Entrypoint: imageEntrypoint, Healthcheck },
  };
  const fields = Object.entries(notes)
    .filter(([name, value]) => name === 'HostConfig' || !isZero(value))
    .map(([name, value]) => [containerNotePrefix + name, JSON.stringify(value)] as const);
  const all = { ...spec.dockerNotes?.fields, ...Object.fromEntries(fields) };
  return { ...spec, dockerNotes: { fields: all } };
}

/** Empty for a task of a service, and for notes that cannot be read. */
export function writtenOf({ job }: Pick<Container, 'job'>): Written {
  const note = (name: string): object =>
    JSON.parse(job?.spec?.dockerNotes?.fields[containerNotePrefix + name] ?? '{}') as object;
  const both = (name: string): object => ({ ...note(name), ...note(`${name}.Options`) });
  const nothing = { given: {}, image: {} };
  if (job === undefined) return nothing;
  try {
    return {
      given: v.parse(createSchema, { ...note('Config'), HostConfig: both('HostConfig') }),
      image: v.parse(imageSettingsSchema, both('Image')),
    };
  } catch {
    return nothing;
  }
}
