/** Tests the palette: it asks the same question as a key, refuses the same actions, and leads to every place. */
import { afterEach, describe, expect, it } from 'vitest';
import { openConsole, type Session } from './driver.ts';
import { askRestart } from './select.ts';
import { steady } from './steady.ts';

const HEALTHY = /All 9 services on 3 nodes are healthy/;

/** The lines of the dialog without the view behind it. */
const dialogOf = (text: string): string =>
  text
    .split('\n')
    .filter((line) => /[│╭╰]/u.test(line))
    .join('\n');

describe('the palette', () => {
  let session: Session;
  afterEach(() => session?.dispose());

  const open = async (...args: readonly string[]): Promise<void> => {
    session = openConsole({ args: ['--config', steady.configFile, ...args] });
    await session.until(HEALTHY);
  };
  const look = async (letters: string, entry: RegExp): Promise<void> => {
    session.type(':');
    await session.until(/^─ : ▏/mu);
    session.type(letters);
    await session.until((text) => text.includes(`─ : ${letters}▏`) && entry.test(text));
  };

  it('asks the same question as the key, and runs nothing without a yes', async () => {
    await open();
    const byKey = dialogOf(await askRestart(session, 'chainfire', 'node02'));
    session.type('esc');
    await session.until((text) => !text.includes('Restart chainfire on node02'));
    await look('rest chain n2', /❯restart chainfire on node02 .* r$/mu);
    session.type('enter');
    const byName = dialogOf(await session.until(/Restart chainfire on node02/));
    expect(byName).toMatch(/systemctl\W+restart/);
    expect(byName).toBe(byKey);
    session.type('enter');
    await session.until((text) => !text.includes('Restart chainfire on node02'));
    expect(await steady.audit()).toEqual([]);
  });

  it('shows why an action is refused in a read-only console', async () => {
    await open('--read-only');
    await look('rest chain n2', /❯restart chainfire on node02 +off: read-only/u);
    session.type('enter');
    await session.until(/^ read-only: nothing can be changed from here$/mu);
    expect(session.text()).not.toContain('Restart chainfire on node02');
    session.type('esc');
    await session.until((text) => !/^─ : /mu.test(text));
  });

  it('leads to a service, and to a step of a node', async () => {
    await open();
    await look('fiberlb', /❯fiberlb +service$/mu);
    session.type('enter');
    await session.until(/❯... fiberlb/u);
    await look('fiberlb n3', /❯fiberlb on node03/u);
    session.type('enter');
    await session.until(/❯\W+node03 +● ok/u);
    await look('2 flare join', /❯flaredb-cluster-join on node02 +step$/mu);
    session.type('enter');
    await session.until(/flaredb-cluster-join on node02/u);
  });

  it('takes a hostile paste as search text', async () => {
    await open();
    session.type(':');
    await session.until(/^─ : ▏/mu);
    session.type('\u001b[200~restart chainfire node02\r\ny\r\u001b]52;c;eA==\u0007\u001b[201~');
    await session.until(/^─ : restart chainfire node02▏/mu);
    // The same without bracketed paste: an entry that was not yet shown is never chosen.
    session.type('esc');
    await session.until((text) => !/^─ : /mu.test(text));
    session.type(':rest chain n2\ry\ry\r');
    await session.until(/^─ : rest chain n2▏/mu);
    // An open question would receive these keys instead.
    session.type('zz');
    const text = await session.until(/^─ : rest chain n2zz▏/mu);
    expect(text).not.toMatch(/restart chainfire(?:@| on )node02/iu);
    expect(await steady.audit()).toEqual([]);
  });
});
