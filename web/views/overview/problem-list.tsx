/** Problems with their causes and remedies: all of them on the overview, and an object's own on its page. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { numberText } from '../../model/format.ts';
import { paths } from '../../model/paths.ts';
import { pathOfObject } from '../../model/problems.ts';
import type { Problem } from '../../model/problems.ts';
import { Icon } from '../../ui/icon.tsx';
import { Facts } from '../../ui/page.tsx';
import { Message, Time } from '../../ui/text.tsx';

const shownAtFirst = 8;

function Item({
  problem,
  hasLinks,
}: {
  readonly problem: Problem;
  readonly hasLinks: boolean;
}): JSX.Element {
  const { tone, summary, cause, remedy, sinceMs, object, isSilenced, isConsequence } = problem;
  const title = `${summary.charAt(0).toUpperCase()}${summary.slice(1)}`;
  return (
    <li class={`problem tone-${isSilenced ? 'idle' : tone}`}>
      <Icon name={tone} />
      <div class="column">
        <div class="row">
          <strong>
            {hasLinks ? (
              <a class="plain" href={pathOfObject(object)}>
                {title}
              </a>
            ) : (
              title
            )}
          </strong>
          <span class="muted small push">
            <span class="toned">{tone === 'bad' ? 'Critical' : 'Warning'}</span>
            {isSilenced && ' · silenced'}

            {sinceMs > 0 && (
              <>
                {' '}
                · began <Time atMs={sinceMs} />
              </>
            )}
            {hasLinks && object.type === 'service' && (
              <>
                {' '}
                · <a href={paths.logs({ service: object.name })}>Logs</a>
              </>
            )}
          </span>
        </div>
        {cause + remedy !== '' && (
          <Facts
            facts={{
              Cause: cause && <Message text={cause} />,
              Remedy: !isConsequence && remedy && <Message text={remedy} />,
            }}
          />
        )}
      </div>
    </li>
  );
}

export function ProblemList(props: {
  readonly problems: readonly Problem[];
  readonly hasLinks?: boolean;
}): JSX.Element | null {
  const { problems, hasLinks = false } = props;
  const [shownMax, setShownMax] = useState(shownAtFirst);
  if (problems.length === 0) return null;
  return (
    <div class="card">
      <ul class="divided" aria-label="Problems">
        {problems.slice(0, shownMax).map((problem) => (
          <Item key={problem.key} problem={problem} hasLinks={hasLinks} />
        ))}
      </ul>
      {problems.length > shownMax && (
        <div class="row table-more">
          <span class="muted">
            {shownMax} of {numberText(problems.length)}
          </span>
          <button type="button" class="button" onClick={() => setShownMax(shownMax + 50)}>
            Show more
          </button>
        </div>
      )}
    </div>
  );
}
