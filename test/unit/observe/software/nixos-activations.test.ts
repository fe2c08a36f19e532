/**
 * Tests the detection of NixOS generation changes. The fixtures come from a host with systemd 257 and a NixOS
 * layout: `rollback` after two switches and a rollback, `boot` after switching forward and `nixos-rebuild boot`,
 * `reboot` after a reboot, and `test` after a rollback and `nixos-rebuild test`.
 */

import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { changeText } from '../../../../src/diagnose/clues/changes.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import { changesCollector } from '../../../../src/observe/software/changes.ts';
import { collectorOn } from '../../../helpers/collector.ts';

const PROFILE = '/nix/var/nix/profiles/system';
const FIXTURE_KEY_BY_JOURNAL_MATCH = {
  'SYSLOG_IDENTIFIER=nixos': 'switches',
  'MESSAGE=Reloading.': 'manager',
  'JOB_TYPE=start': 'starts',
};

/** Runs the collector on the recorded output of a step. Commands that match `isRefused` fail. */
const collectChanges = async (step: string, isRefused: (command: string) => boolean = () => false) => {
  const file = new URL(`../../../fixtures/systemd/nixos/${step}.json`, import.meta.url);
  const outputs: Record<string, string> = JSON.parse(readFileSync(file, 'utf8'));
  const resultFor = (key = '') => ({ ok: true, stdout: outputs[key] ?? '', stderr: '', exitCode: 0 });
  const run = async (command: readonly string[]) => {
    if (isRefused(command.join(' '))) return { ...resultFor(), exitCode: 1 };
    return resultFor(
      Object.entries(FIXTURE_KEY_BY_JOURNAL_MATCH).find(([match]) => command.includes(match))?.[1] ??
        command[1],
    );
  };
  const connection = { state: () => ({ state: 'up' }), runLine: async () => resultFor('changes'), run };
  const nowMs = Number(outputs.changes?.split('\n')[1]) * 1000;
  const collect = collectorOn(changesCollector, connection, { clock: { ...systemClock, now: () => nowMs } });
  const { changes = [], starts } = (await collect()) ?? {};
  return { changes, starts, activations: changes.filter((one) => one.kind === 'activation') };
};

it.each([
  ['rollback', 'NixOS went back from generation 3 to 2 (changed shop)', '--switch-generation 3 &&'],
  // Generation 4 is the default now, so a rollback would stay at 3.
  ['boot', 'NixOS went from generation 2 to 3 (changed shop)', '--switch-generation 2 &&'],
  ['reboot', 'NixOS went from generation 3 to 4 (changed shop)', 'nixos-rebuild switch --rollback'],
  [
    'test',
    'NixOS went from generation 3 to a test configuration (dropped cart)',
    `${PROFILE}/bin/switch-to-configuration test`,
  ],
])(
  'describes the latest NixOS activation, and offers an undo command only for that one: %s',
  async (step, text, command) => {
    const { activations } = await collectChanges(step);
    expect(activations.map(changeText).at(-1)).toBe(text);
    expect(activations.flatMap(({ undo }) => undo ?? [])).toEqual([expect.stringContaining(command)]);
  },
);

it('reports each NixOS switch as one change, without the files, reloads and starts that are part of it', async () => {
  const { changes, starts } = await collectChanges('rollback');
  expect(changes.slice(changes.findLastIndex(({ kind }) => kind === 'boot') + 1).map(changeText)).toEqual([
    'NixOS went from generation 1 to 2 (changed cart, shop)',
    'NixOS went from generation 2 to 3 (changed shop)',
    'NixOS went back from generation 3 to 2 (changed shop)',
  ]);
  expect(starts).toBeUndefined();
});

it.each([
  ['the journal is unreadable', 'journalctl'],
  ['the previous generation was garbage-collected', 'find /nix/store'],
])('reports the active generation without an undo command if %s', async (_, refused) => {
  const last = (await collectChanges('rollback', (command) => command.startsWith(refused))).activations.at(
    -1,
  );
  expect(last && [changeText(last), last.undo]).toEqual(['NixOS activated generation 2', undefined]);
});
