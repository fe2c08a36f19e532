/** Tests the lines that explain why the changes of a plan are safe, or not proved to be safe. */

import { expect, it } from 'vitest';
import { evidenceTexts, unprovedTexts } from '../../../../src/act/plan/change-text.ts';
import { REBOOT } from '../../../../src/model/actions/custom-command.ts';
import { planOn, smallCluster } from './small-cluster.ts';

it('the plan text groups safe changes by reason, and does not list a custom command as not proved safe', () => {
  const customCommand = { ...REBOOT, name: 'upgrade', run: ['upgrade'] };
  const plan = planOn(smallCluster({ services: { app: {}, web: {} } }), 'run', 'node01', { customCommand });
  expect(evidenceTexts([plan])).toEqual([
    'The reboot of node01 needs no typed name, because each of its watched services is checked.',
    'The restart of app and web on node01 needs no typed name, because a healthy instance remains on node02, and it listens on no port.',
  ]);
  expect(unprovedTexts([plan])).toEqual([]);
});

it('the only reason of a plan does not repeat what the title says', () => {
  const plan = planOn(smallCluster({ services: { web: {} } }), 'restart', 'web@node01');
  expect(evidenceTexts([plan])).toEqual([
    'This needs no typed name, because a healthy instance remains on node02, and it listens on no port.',
  ]);
});
