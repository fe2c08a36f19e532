/** When the first-boot view opens by itself. */
import { describe, expect, it } from 'vitest';
import { press, resolve } from '../../../src/state/keys/resolve.ts';
import { topFrame } from '../../../src/state/state.ts';
import { type WatchedBoot, watchBoot } from '../../helpers/boot-cluster.ts';
import { run } from '../../unit/demo/shells.ts';

const viewOf = ({ store }: WatchedBoot) => topFrame(store.getState().ui).view;

const watched = (toMs: number, options?: Parameters<typeof watchBoot>[0]): WatchedBoot => {
  const boot = watchBoot(options);
  boot.watch(toMs);
  return boot;
};

describe('the first-boot view', () => {
  it('opens once while the cluster boots', () => {
    const boot = watched(6000);
    expect(viewOf(boot)).toBe('first-boot');
    press(boot.store, ['1']);
    boot.watch(64_000);
    expect(viewOf(boot)).toBe('tree');
  });

  it('opens in a console that starts in the middle of the boot', () => {
    const boot = watchBoot();
    boot.world.advance(30_000);
    boot.watch(33_000);
    expect(viewOf(boot)).toBe('first-boot');
  });

  it.each(['2', 'j', '/', ':', '?', ' ', 'p'])('leaves an operator alone who has pressed %s', (key) => {
    const boot = watchBoot();
    press(boot.store, [key]);
    boot.watch(6000);
    expect(viewOf(boot)).not.toBe('first-boot');
    press(boot.store, ['esc']);
    boot.watch(8000);
    expect(viewOf(boot)).not.toBe('first-boot');
  });

  it('does not open for the reboot of one node', () => {
    const boot = watched(2000, { scenario: 'steady' });
    boot.world.reboot('node02');
    boot.watch(12_000);
    expect(viewOf(boot)).toBe('tree');
  });

  it('does not open for the restart of a service on all nodes', () => {
    const boot = watched(2000, { scenario: 'steady' });
    for (const node of ['node01', 'node02', 'node03'])
      run(boot.world, node, 'systemctl restart --no-block k8shost');
    boot.watch(6000);
    expect(boot.store.getState().cluster.verdict).toBe('starting');
    expect(viewOf(boot)).toBe('tree');
  });

  it('does not open while a node is gone', () => {
    const boot = watchBoot({
      change: { timeline: [{ atMs: 0, fault: { kind: 'vanish', node: 'node03' } }] },
    });
    boot.watch(10_000);
    expect(viewOf(boot)).toBe('tree');
  });

  it('stays for a step that fails', () => {
    expect(viewOf(watched(64_000, { scenario: 'join-failure' }))).toBe('first-boot');
  });

  it.each([
    [[], 'tree'],
    [['j'], 'first-boot'],
    [['r'], 'first-boot'],
  ])('after the keys %j, an outage after the boot finds the view %s', (keys, view) => {
    const boot = watched(64_000);
    expect(viewOf(boot)).toBe('first-boot');
    for (const key of keys) press(boot.store, [key]);
    run(boot.world, 'node02', 'systemctl stop --no-block fiberlb');
    boot.watch(70_000);
    expect(viewOf(boot)).toBe(view);
    expect(resolve(boot.store.getState(), 'q').kind).toBe(view === 'tree' ? 'none' : 'command');
  });
});
