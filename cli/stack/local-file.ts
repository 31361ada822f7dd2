/** A file or folder on the user's machine, with only the details that a stack needs. */
export type LocalFile =
  | { readonly kind: 'missing' }
  | { readonly kind: 'file'; readonly data: Uint8Array; readonly isExecutable: boolean }
  /** `files`: keyed by path within the folder; undefined if there are too many or they are too large for configs. */
  | { readonly kind: 'folder'; readonly files: ReadonlyMap<string, LocalFile> | undefined }
  /** Not readable, a device or socket, or too large. */
  | { readonly kind: 'unusable'; readonly why: string };
