/**
 * Tests the console on every kind of terminal. All show the same facts: colour only repeats what symbols and words say.
 */
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { type DemoCluster, startDemoCluster } from './demo-cluster.ts';
import { launch, program, type Session } from './driver.ts';

const SGR = /\u001b\[([\d;]*)m/g;
/** Matches foreground and background colours: basic, bright, one of 256, or true colour. */
const isColour = (parameters: string): boolean =>
  /(?:^|;)(?:3[0-8]|4[0-8]|9[0-7]|10[0-7])(?:;|$)/.test(parameters);
const colours = (output: string): readonly string[] =>
  [...output.matchAll(SGR)].map(([, parameters]) => parameters ?? '').filter(isColour);

describe('terminals', () => {
  let cluster: DemoCluster;
  let session: Session | undefined;
  beforeAll(async () => {
    cluster = await startDemoCluster('--scenario', 'quorum-loss', '--speed', '10');
  });
  afterAll(() => cluster?.stop());
  afterEach(() => session?.dispose());

  /** Opens the home view, a page, the nodes, the events and the help, and returns home. */
  const tour = async (env: Record<string, string>, ...args: string[]): Promise<Session> => {
    const made = launch({ args: ['--config', cluster.configFile, ...args], env, columns: 100, rows: 30 });
    session = made;
    // Until everything has been polled twice, a symptom may stand in the place of its cause.
    await made.until(
      (text) => !/^.* \? \d/.test(text) && /lost its quorum.*flaredb +\S blocked +by chainfire/s.test(text),
    );
    for (const [keys, shown] of [
      [['right', 'down', 'enter'], /chainfire on node01/],
      [['2'], /NODE +STATE/],
      [['3'], /TIME/],
      [['?'], /HELP/],
      [['1'], /SERVICE/],
    ] as const) {
      made.type(...keys);
      await made.until(shown);
    }
    return made;
  };
  const expectGlyphsAndWords = (text: string, [down, blocked]: readonly [string, string]): void => {
    expect(text).toMatch(new RegExp(`^ ${down} .*lost its quorum`, 'm'));
    expect(text).toMatch(new RegExp(`chainfire +${down} no quorum`));
    expect(text).toMatch(new RegExp(`flaredb +${blocked} blocked +by chainfire`));
    expect(text).toMatch(new RegExp(`${down} down`));
  };
  const UNICODE = ['✖', '⊘'] as const;
  const ASCII = ['X', '#'] as const;

  it.each<[string, Record<string, string>, RegExp]>([
    ['of all colours', { COLORTERM: 'truecolor' }, /^[34]8;2;/],
    ['of 256', { COLORTERM: '', TERM: 'xterm-256color' }, /^[34]8;5;/],
    ['of 256 in tmux and screen', { COLORTERM: '', TERM: 'screen-256color' }, /^[34]8;5;/],
    ['of 16, as TERM=linux', { COLORTERM: '', TERM: 'linux' }, /^(?:3|9)\d$/],
    ['of 16, as TERM=xterm', { COLORTERM: '', TERM: 'xterm' }, /^(?:3|9)\d$/],
  ])('%s get the colours that they can show', async (_what, env, kind) => {
    const screen = await tour(env);
    expectGlyphsAndWords(screen.text(), UNICODE);
    const sent = colours(screen.output());
    expect(sent.length).toBeGreaterThan(10);
    for (const parameters of sent) expect(parameters).toMatch(kind);
  });

  it.each<[string, Record<string, string>, string[]]>([
    ['NO_COLOR=1', { NO_COLOR: '1' }, []],
    ['--no-color', {}, ['--no-color']],
    ['--no-color against FORCE_COLOR', { FORCE_COLOR: '3' }, ['--no-color']],
  ])('%s: without colour every text is still there', async (_what, env, args) => {
    const screen = await tour(env, ...args);
    expectGlyphsAndWords(screen.text(), UNICODE);
    expect(colours(screen.output())).toEqual([]);
  });

  it('--ascii: not one character beyond ASCII', async () => {
    const screen = await tour({}, '--ascii');
    expectGlyphsAndWords(screen.text(), ASCII);
    expect(screen.output().match(/[^\u0000-\u007f]/g)).toBeNull();
  });

  it.each([
    ['dumb', /TERM=dumb: this terminal cannot show the screen/],
    ['', /TERM is not set: this terminal cannot show the screen/],
  ])('TERM=%j gets lines of text, and the reason why there is no screen', async (TERM, says) => {
    // The pty library sets TERM itself where it is empty.
    const made = launch({
      args: [],
      command: ['env', `TERM=${TERM}`, process.execPath, program, '--config', cluster.configFile],
      env: { COLORTERM: '' },
      columns: 200,
    });
    session = made;
    await made.until(/^[\d-]+ \d\d:\d\d:\d\d {2}down {2}Chainfire has lost its quorum/m);
    // This message comes first, and may have scrolled off the screen.
    expect(made.output()).toMatch(says);
    expect(made.output()).not.toContain('\u001b');
    made.type('ctrl-c');
    expect((await made.exited).code).toBe(130);
  });

  it('CI in the environment of a real terminal changes nothing', async () => {
    const screen = await tour({ CI: 'true' });
    expect(screen.alternate()).toBe(true);
  });
});
