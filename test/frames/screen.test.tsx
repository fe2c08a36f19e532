/** Tests the running screen: keys, paste, resize, colour, and that only visible changes are drawn. */
import { describe, expect, it } from 'vitest';
import type { ColorMode } from '../../src/hooks/screen/theme.ts';
import type { Effect } from '../../src/state/effects.ts';
import { selectedRow } from '../../src/state/rows.ts';
import { openScreen } from '../helpers/frame.tsx';
import { withPlanner } from '../helpers/planner.ts';
import { NOW_MS, sampleStore } from '../helpers/sample-cluster.ts';
import { CONTROL_PLANE_FAILS, NO_QUORUM } from '../helpers/screen-text.ts';

const VERMILLION = 0xd9480f;
const ORANGE = 0xc77d00;

describe('keyboard input', () => {
  it('when several keys arrive in one chunk, every key is handled', async () => {
    const store = sampleStore('healthy');
    const screen = await openScreen(store, 80, 24);
    await screen.press('jj');
    expect(selectedRow(store.getState())).toBe('level:2');
    await screen.press('\u001b[A');
    expect(selectedRow(store.getState())).toBe('service:flaredb');
    expect(screen.text()).toContain('❯└─▸ flaredb');
    screen.close();
  });

  it('Ctrl-C quits from inside a text field, but q does not', async () => {
    const store = sampleStore('healthy');
    const effects: Effect[] = [];
    store.onEffect((effect) => effects.push(effect));
    const screen = await openScreen(store, 80, 24);
    await screen.press('/');
    await screen.press('q');
    expect(effects).toEqual([]);
    await screen.press('\u0003');
    expect(effects).toEqual([{ kind: 'quit' }]);
    screen.close();
  });

  it('keys inside a bracketed paste are ignored', async () => {
    const store = sampleStore('healthy');
    const effects: Effect[] = [];
    store.onEffect((effect) => effects.push(effect));
    const screen = await openScreen(store, 80, 24);
    const before = screen.text();
    await screen.press('\u001b[200~qqryy\r!t\u001b[201~');
    expect(effects).toEqual([]);
    expect(screen.text()).toBe(before);
    screen.close();
  });

  it('r opens the restart confirmation, where Enter cancels the restart and Ctrl-Y runs the restart', async () => {
    const store = sampleStore('healthy');
    const effects = withPlanner(store);
    const screen = await openScreen(store, 80, 24);
    for (const key of ['l', 'j', 'j', 'r']) await screen.press(key);
    expect(screen.text()).toContain('node02$ sudo -n systemctl restart -- chainfire.service');
    await screen.press('\r');
    expect(screen.text()).not.toContain('systemctl');
    await screen.press('r');
    await screen.press('\u0019');
    expect(effects.filter((effect) => effect.kind === 'run-plan')).toHaveLength(1);
    expect(screen.text()).not.toContain('systemctl');
    screen.close();
  });
});

describe('custom key bindings', () => {
  const keys = new Map<string, readonly string[]>([
    ['act', ['Z']],
    ['next-problem', ['tab']],
    ['view-nodes', ['alt-n']],
    ['tree-mode', ['ctrl-x']],
  ]);

  it.each([
    [120, 40],
    [80, 24],
    [40, 15],
  ])(
    'custom key bindings work, and are shown in the footer, the tabs and the help (size %ix%i)',
    async (columns, rows) => {
      const store = sampleStore('quorum-lost', { keys });
      withPlanner(store);
      const screen = await openScreen(store, columns, rows);
      const footer = (): string => screen.lines()[rows - 1] ?? '';
      expect(footer()).toContain('Z restart');
      if (columns >= 60) expect(footer()).toContain('tab next problem');
      expect(footer()).not.toMatch(/ [rn!] /u);
      if (columns >= 60) expect(screen.text()).toContain('1 tree  Alt-n nodes  3 units  4 events  5 boot');
      await screen.press('\u0018');
      if (columns >= 60) expect(screen.text()).toContain('requires');
      await screen.press('?');
      await screen.press('G');
      await screen.press('g');
      // A low terminal shows only the first group of commands.
      for (let line = 0; line < 20 && !screen.text().includes(' restart'); line++) await screen.press('j');
      expect(screen.text()).toMatch(/ Z restart\b/u);
      expect(screen.text()).not.toMatch(/ r restart\b/u);
      expect(screen.overflowed()).toBe(false);
      screen.close();
    },
  );
});

describe('the impact on users', () => {
  it.each([
    [15, 'New VMs, API logins, metrics'],
    [24, 'New VMs, API logins, metrics'],
  ])(
    'the user impact of a lost quorum is displayed in a terminal of 40 columns and %i rows',
    async (rows, impactText) => {
      const screen = await openScreen(sampleStore('quorum-lost'), 40, rows);
      expect(screen.text().replaceAll(/\s+/gu, ' ')).toContain(impactText);
      expect(screen.overflowed()).toBe(false);
      screen.close();
    },
  );
});

describe('the theme', () => {
  it.each([
    ['light', 0x00_5f_00, 0xaf_00_00],
    ['colour-blind', 0x5f_af_ff, 0xff_87_87],
  ] as const)(
    'verdicts are drawn in the colours of the chosen theme (%s)',
    async (name, okColour, downColour) => {
      const store = sampleStore('quorum-lost');
      const screen = await openScreen(store, 80, 24, { ascii: false, color: 'truecolor', name });
      expect(screen.find('✖ down').color).toBe(downColour);
      expect(screen.find('SERVICE').dim).toBe(false);
      screen.close();
      const healthy = await openScreen(sampleStore('healthy'), 80, 24, {
        ascii: false,
        color: 'truecolor',
        name,
      });
      expect(healthy.find('● All 9').color).toBe(okColour);
      healthy.close();
    },
  );
});

describe('a banner', () => {
  const FLAGS = { readOnly: true, source: 'demo' } as const;

  it('a configured banner is visible at every terminal size, and does not move the headline', async () => {
    const text = 'PRODUCTION EU-WEST-1';
    /** Draws the screen, checks the banner, and returns the lines that hold the headline. */
    const headlineLines = async (
      columns: number,
      rows: number,
      hasBanner: boolean,
    ): Promise<readonly string[]> => {
      const mode = { ...FLAGS, ...(hasBanner ? { banner: text } : {}) };
      const store = sampleStore('quorum-lost', mode);
      const screen = await openScreen(store, columns, rows);
      await screen.press('p');
      expect(screen.overflowed()).toBe(false);
      const lines = screen.lines();
      if (hasBanner) expect(lines.join('\n')).toContain(columns > 40 ? text : ' PRO');
      screen.close();
      return lines.slice(columns < 40 ? 0 : 1, columns < 40 ? 2 : 5);
    };
    for (const [columns, rows] of [
      [200, 60],
      [120, 40],
      [80, 24],
      [40, 15],
      [38, 10],
    ] as const) {
      expect(await headlineLines(columns, rows, true)).toEqual(await headlineLines(columns, rows, false));
    }
  });

  it('a banner is drawn in inverse video in monochrome, and in brackets in ASCII mode or without escape codes', async () => {
    const banner = 'PRODUCTION';
    const mono = await openScreen(sampleStore('healthy', { banner }), 40, 15, {
      ascii: false,
      color: 'mono',
    });
    expect(mono.find('PRODUCTION').inverse).toBe(true);
    mono.close();
    for (const theme of [
      { ascii: true, color: 'mono' },
      { ascii: false, color: 'none' },
    ] as const) {
      const screen = await openScreen(sampleStore('healthy', { banner }), 40, 15, theme);
      expect(screen.lines()[0]).toContain('[PRODUCTION]');
      screen.close();
    }
  });
});

describe('a resize', () => {
  it('resizing the terminal keeps the selection and fills the new screen', async () => {
    const store = sampleStore('quorum-lost');
    const screen = await openScreen(store, 120, 40);
    await screen.press('G');
    const initialSelection = selectedRow(store.getState());
    for (const [columns, rows] of [
      [80, 24],
      [40, 15],
      [200, 60],
      [30, 8],
      [80, 24],
    ] as const) {
      await screen.resize(columns, rows);
      expect(screen.lines()).toHaveLength(rows);
      expect(screen.overflowed()).toBe(false);
      expect(selectedRow(store.getState())).toBe(initialSelection);
      if (columns >= 40) expect(screen.text()).toContain('k8shost');
    }
    screen.close();
  });

  it('resizing the terminal leaves nothing of the old frame on the screen', async () => {
    const freshScreen = await openScreen(sampleStore('quorum-lost'), 80, 24);
    const resizedScreen = await openScreen(sampleStore('quorum-lost'), 200, 60);
    await resizedScreen.resize(80, 24);
    expect(resizedScreen.lines()).toEqual(freshScreen.lines());
    freshScreen.close();
    resizedScreen.close();
  });
});

describe('the warning that this host is too busy', () => {
  const load = { lateShare: 0.9, lateMs: 27_000, behindMs: 0, cpuShare: 0.05 };

  it.each([
    [80, 24, CONTROL_PLANE_FAILS],
    [40, 24, 'New VMs, API logins, metrics'],
    [30, 10, 'Chainfire'],
  ] as const)(
    'the warning "Local host is too busy" does not displace the user impact from the header (size %i×%i)',
    async (columns, rows, impactText) => {
      const store = sampleStore('quorum-lost');
      store.dispatch({ kind: 'tick', nowMs: NOW_MS, load });
      const screen = await openScreen(store, columns, rows);
      const header = screen.lines().slice(0, 7).join('\n');
      expect(header).toContain('Local host is too busy');
      expect(header).toContain(impactText);
      screen.close();
    },
  );

  it.each([
    ['healthy', 80, 24],
    ['healthy', 200, 60],
    ['quorum-lost', 80, 24],
    ['quorum-lost', 200, 60],
  ] as const)(
    'the warning "Local host is too busy" appears exactly once on the screen (%s, size %i×%i)',
    async (situation, columns, rows) => {
      const store = sampleStore(situation);
      store.dispatch({ kind: 'tick', nowMs: NOW_MS, load });
      const screen = await openScreen(store, columns, rows);
      expect(
        screen
          .lines()
          .join('\n')
          .match(/Local host is too busy/gu),
      ).toHaveLength(1);
      screen.close();
    },
  );
});

describe('redrawing', () => {
  it('the screen is not redrawn when nothing visible has changed', async () => {
    const store = sampleStore('healthy');
    const screen = await openScreen(store, 80, 24);
    // A key makes React finish what mounting left over.
    await screen.press('j');
    const before = screen.frames();
    store.dispatch({ kind: 'tick', nowMs: NOW_MS });
    store.dispatch({ kind: 'observed', observations: [], nowMs: NOW_MS + 100 });
    store.dispatch({ kind: 'resized', bodyRows: store.getState().ui.bodyRows });
    await screen.settle();
    expect(screen.frames()).toBe(before);
    store.dispatch({ kind: 'tick', nowMs: NOW_MS + 10_000 });
    await screen.until('14:02:41');
    expect(screen.frames()).toBeGreaterThan(before);
    screen.close();
  });

  it('while the screen is paused, passing time does not change the rows between the top line and the footer', async () => {
    const store = sampleStore('healthy');
    const screen = await openScreen(store, 80, 24);
    await screen.press('p');
    const body = screen.lines().slice(1, -1);
    store.dispatch({ kind: 'tick', nowMs: NOW_MS + 90_000 });
    await screen.settle();
    expect(screen.lines().slice(1, -1)).toEqual(body);
    expect(screen.lines()[0]).toContain('PAUSED 1 min');
    await screen.press('p');
    expect(screen.lines().slice(1, -1)).not.toEqual(body);
    screen.close();
  });
});

describe('the screen', () => {
  it('the screen shows a healthy service in green, and not in bold', async () => {
    const screen = await openScreen(sampleStore('healthy'), 120, 40);
    expect(screen.find('● ok  42 VMs')).toMatchObject({ color: 0x009e73, bold: false });
    screen.close();
  });

  it('the screen colours the verdicts in every view', async () => {
    const store = sampleStore('quorum-lost');
    withPlanner(store);
    const screen = await openScreen(store, 120, 40);
    // The outage is a bar from edge to edge, and so is the selected row.
    expect([0, 119].map((column) => screen.cell(1, column).background)).toEqual([0xaf0000, 0xaf0000]);
    const selected = screen.lines().findIndex((line) => line.startsWith('❯'));
    expect([0, 119].map((column) => screen.cell(selected, column).background)).toEqual([0x3a3a3a, 0x3a3a3a]);
    expect(screen.find('◐ degraded: needs chainfire').color).toBe(ORANGE);
    expect(screen.find('⊘ blocked').dim).toBe(false);
    await screen.press('j');
    expect(screen.find(`✖ ${NO_QUORUM}`).color).toBe(VERMILLION);
    await screen.press('k');
    await screen.press('2');
    await screen.press('j');
    expect(screen.find('◐ degraded').color).toBe(ORANGE);
    await screen.press('4');
    expect(screen.find('✖ down').color).toBe(VERMILLION);
    await screen.press('1');
    await screen.press('\r');
    expect(screen.find('✖ down').color).toBe(VERMILLION);
    await screen.press('\u001b');
    await screen.until('SERVICE');
    await screen.press('?');
    await screen.press('G');
    expect(screen.find('◐ degraded').color).toBe(ORANGE);
    await screen.press('?');
    for (const key of ['l', 'j', 'j', 'r', '\t']) await screen.press(key);
    expect(screen.find('down, failed').color).toBe(VERMILLION);
    screen.close();
  });

  it.each(['mono', 'none'] as const)(
    'on a screen without colours, the selected row is marked with an asterisk (colour mode %s)',
    async (color: ColorMode) => {
      const screen = await openScreen(sampleStore('quorum-lost'), 80, 24, { ascii: true, color });
      await screen.press('j');
      expect(screen.find('5 restarts').inverse).toBe(color === 'mono');
      expect(screen.lines().filter((line) => line.startsWith('*'))).toHaveLength(1);
      expect(screen.find(`X ${NO_QUORUM}`).color).toBeUndefined();
      expect(screen.cell(1, 79).inverse).toBe(color === 'mono');
      screen.close();
    },
  );
});
