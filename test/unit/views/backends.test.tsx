/** Tests the table of the servers behind a load balancer. */
import { expect, it } from 'vitest';
import { membersOf } from '../../../src/model/lookup.ts';
import { paneScopeOf } from '../../../src/state/pane/scope.ts';
import { BackendsTable } from '../../../src/views/pane/checks-table.tsx';
import { drawnHeadings } from '../../helpers/columns.ts';
import { textOf } from '../../helpers/mount.tsx';
import { NOW_MS, sampleStore } from '../../helpers/sample-cluster.ts';

it.each(['UP', 'DOWN'])(
  'the backends table has the same columns at every width while a server is %s',
  (serverState) => {
    const store = sampleStore('healthy');
    const instances = membersOf(store.getState().cluster, 'fiberlb').slice(0, 1);
    const servers = [
      {
        backend: 'a-backend-with-a-very-long-name',
        name: 'web1.a-long-domain.example',
        state: serverState,
        count: 1,
      },
    ];
    const result = {
      ok: true,
      atMs: NOW_MS,
      phases: { totalMs: 1 },
      response: { kind: 'http', status: 200, body: '', servers },
    } as const;
    const check = instances[0]?.checks[0]?.id ?? expect.unreachable();
    store.dispatch({ kind: 'observed', observations: [{ kind: 'probe', check, result }], nowMs: NOW_MS });
    const state = store.getState();
    const table = <BackendsTable scope={{ ...paneScopeOf(state), instances }} />;
    const headings = drawnHeadings((columns) => textOf(table, state, { columns, rows: 10 }), /BACKEND/u);
    expect(new Set(headings.map(String))).toEqual(new Set(['NODE,BACKEND,SERVER,STATE']));
  },
);
