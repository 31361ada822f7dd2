/** Controls whose value is part of the address, so that a filtered view can be shared. */
import type { JSX } from 'preact';
import { Icon } from './icon.tsx';
import { query, setQuery } from './location.ts';

/** Its text is `query('q')`. The key "/" moves the focus to it. */
export function Filter({ label }: { readonly label: string }): JSX.Element {
  return (
    <div class="filter">
      <Icon name="search" />
      <input
        type="search"
        aria-label={label}
        placeholder={label}
        spellcheck={false}
        value={query('q')}
        onInput={(event) => setQuery({ q: event.currentTarget.value })}
      />
    </div>
  );
}

interface ChoiceProps {
  readonly label: string;
  /** The parameter of the address. */
  readonly name: string;
  /** Values and their labels. The value '' is the default. */
  readonly options: readonly (readonly [value: string, label: string])[];
}

/** One of a few options, side by side. */
export function Choice({ label, name, options }: ChoiceProps): JSX.Element {
  return (
    <div class="choice" role="group" aria-label={label}>
      {options.map(([value, text]) => (
        <button
          type="button"
          aria-pressed={value === query(name)}
          onClick={() => setQuery({ [name]: value })}
        >
          {text}
        </button>
      ))}
    </div>
  );
}
