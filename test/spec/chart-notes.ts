import test from 'ava';
import { withTesseraCommands } from '#spec/chart/notes';
import { convertManifests } from '#spec/kubernetes/index';
import { object, workload, yamlOf } from '#test/_support/manifests';

const text = yamlOf([
  workload('db', { kind: 'StatefulSet' }),
  workload('ui'),
  object('Secret', 'db', { stringData: { 'admin-password': 'a', 'tls.key': 'b' } }),
]);
const { spec } = convertManifests([{ file: 'all.yaml', text }], { stack: 'shop' });

const commandsFor = (notes: string): readonly string[] =>
  withTesseraCommands(notes, spec).slice(notes.length).split('\n  ').slice(1);

test("notes get Tessera's command for each of kubectl", (t) => {
  const pairs = {
    'export P=$(kubectl get secret --namespace prod db -o jsonpath="{.data.admin-password}" | base64 -d)':
      'tsctl secret show shop_db.admin-password',
    "kubectl -n prod get secrets/db \\\n -o jsonpath='{.data.tls\\.key}'":
      'tsctl secret show shop_db.tls.key',
    'kubectl get secret other -o yaml': 'tsctl secret ls',
    'kubectl exec -it db-0 -- bash': 'tsctl exec -it shop_db.1 sh',
    'kubectl exec db-1 -c db -- sh -c ls': 'tsctl exec -it -c db shop_db.2 sh',
    'kubectl exec sts/db -- sh -c ls': 'tsctl exec -it shop_db sh',
    'kubectl logs db-2': 'tsctl service logs shop_db.3',
    'kubectl logs -f deploy/ui': 'tsctl service logs shop_ui',
    'kubectl logs $POD': 'tsctl service logs SERVICE',
    'kubectl get svc -w ui': 'tsctl stack services shop',
    'kubectl get pods -w': 'tsctl stack ps shop',
  };
  for (const [notes, command] of Object.entries(pairs)) t.deepEqual(commandsFor(notes), [command]);
});

test('other notes stay as they are, and no command is repeated', (t) => {
  t.is(withTesseraCommands('Install kubectl first.', spec), 'Install kubectl first.');
  t.is(commandsFor('kubectl get pods\nkubectl describe pods').length, 1);
});
