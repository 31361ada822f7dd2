/** "What if this node is lost?", also for all nodes with a label. */
import type { JSX } from 'preact';
import { tsctl } from '../../model/format.ts';
import { paths } from '../../model/paths.ts';
import { nodes, nodesById } from '../../ui/cluster.ts';
import { query } from '../../ui/location.ts';
import { Page, Section } from '../../ui/page.tsx';
import { Loaded } from '../../ui/states.tsx';
import { Command } from '../../ui/text.tsx';
import { Moves, NodesAfterwards, Outcome, useSimulation } from './simulation.tsx';

export function View(): JSX.Element {
  const lose = query('lose');
  const simulation = useSimulation({ kind: 'lose', lose });
  const node =
    nodesById.value.get(lose.replace('node.id=', '')) ??
    nodes.value.find(({ name }) => lose === `node.hostname=${name}`);
  const crumbs = [
    { label: 'Nodes', href: '/nodes' },
    ...(node === undefined ? [] : [{ label: node.name, href: paths.node(node.ref) }]),
  ];
  return (
    <Page
      title={
        node === undefined
          ? `What if the nodes with ${lose.replace('node.labels.', '')} are lost?`
          : `What if ${node.name} is lost?`
      }
      crumbs={crumbs}
      summary="The scheduler has run on a copy of the cluster. Nothing was changed."
      actions={
        <button type="button" class="button" onClick={simulation.reload}>
          Simulate again
        </button>
      }
    >
      <Loaded query={simulation}>
        {(result) => (
          <>
            <Outcome result={result} />
            <div class="split">
              {result.moveCount > 0 && (
                <Section title="Moves">
                  <Moves result={result} />
                </Section>
              )}
              <Section title="Nodes afterwards">
                <NodesAfterwards result={result} />
              </Section>
            </div>
          </>
        )}
      </Loaded>
      <Command text={tsctl('simulate', '--lose', lose)} />
    </Page>
  );
}
