/**
 * Reads what a host of the lab (systemd 257, laid out like NixOS) answered after each of these steps: two switches and a
 * rollback; the way forward again, and `nixos-rebuild boot`; a reboot; a rollback and `nixos-rebuild test`. Of the units,
 * the answers keep four.
 */

import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { changeText } from '../../../../src/diagnose/clues/changes.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import { changesCollector } from '../../../../src/observe/software/changes.ts';
import { collectorOn } from '../../../helpers/collector.ts';

const PROFILE = '/nix/var/nix/profiles/system';
const JOURNALS = {
  'SYSLOG_IDENTIFIER=nixos': 'switches',
  'MESSAGE=Reloading.': 'manager',
  'JOB_TYPE=start': 'starts',
};

const asked = async (step: string, isRefused: (words: string) => boolean = () => false) => {
  const file = new URL(`../../../fixtures/systemd/nixos/${step}.json`, import.meta.url);
  const answers: Record<string, string> = JSON.parse(readFileSync(file, 'utf8'));
  const ran = (key = '') => ({ ok: true, stdout: answers[key] ?? '', stderr: '', exitCode: 0 });
  const run = async (words: readonly string[]) => {
    if (isRefused(words.join(' '))) return { ...ran(), exitCode: 1 };
    return ran(Object.entries(JOURNALS).find(([match]) => words.includes(match))?.[1] ?? words[1]);
  };
  const link = { state: () => ({ state: 'up' }), runLine: async () => ran('changes'), run };
  const nowMs = Number(answers.changes?.split('\n')[1]) * 1000;
  const ask = collectorOn(changesCollector, link, { clock: { ...systemClock, now: () => nowMs } });
  const { changes = [], starts } = (await ask()) ?? {};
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
])('takes what was activated for the last change, and only undoes that: %s', async (step, text, command) => {
  const { activations } = await asked(step);
  expect(activations.map(changeText).at(-1)).toBe(text);
  expect(activations.flatMap(({ undo }) => undo ?? [])).toEqual([expect.stringContaining(command)]);
});

it('tells each switch as one change, without the files, reloads and starts that are part of it', async () => {
  const { changes, starts } = await asked('rollback');
  expect(changes.slice(changes.findLastIndex(({ kind }) => kind === 'boot') + 1).map(changeText)).toEqual([
    'NixOS went from generation 1 to 2 (changed cart, shop)',
    'NixOS went from generation 2 to 3 (changed shop)',
    'NixOS went back from generation 3 to 2 (changed shop)',
  ]);
  expect(starts).toBeUndefined();
});

it.each([
  ['the journal is unreadable', 'journalctl'],
  ['the garbage collector has removed the system before', 'find /nix/store'],
])('says what runs, and guesses no way back, if %s', async (_, refused) => {
  const last = (await asked('rollback', (words) => words.startsWith(refused))).activations.at(-1);
  expect(last && [changeText(last), last.undo]).toEqual(['NixOS activated generation 2', undefined]);
});
