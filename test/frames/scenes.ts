/**
 * Tests scenes of the screen in a terminal emulator. Every scene must fit at every size, must contain its own texts, and
 * must differ from the other scenes. A few are also compared with a file in __snapshots__.
 */
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { ThemeOptions } from '../../src/hooks/screen/theme.ts';
import { isQuick } from '../helpers/cases.ts';
import type { Screen } from '../helpers/frame.tsx';

type Size = readonly [columns: number, rows: number];

export const ASCII: ThemeOptions = { ascii: true, color: 'none' };

export type Scene = {
  readonly name: string;
  /** The texts that the scene is about. A run of blanks and line ends on the screen counts as one blank. */
  readonly shows: readonly [string, ...string[]];
  /** The size at which `shows` and the snapshot are checked; by default 80x24. */
  readonly size?: Size;
  /** Only for a scene whose layout somebody should review when it changes. Text is asserted with `shows`. */
  readonly hasSnapshot?: true;
  readonly theme?: ThemeOptions;
};

const SNAPSHOTS = join(import.meta.dirname, '__snapshots__');
const STANDARD: Size = [80, 24];
/** Large frames take most of the time, so only `npm run test:deep` draws every scene in them. */
const SIZES: readonly Size[] = isQuick
  ? [[40, 15], STANDARD]
  : [[40, 15], [60, 20], STANDARD, [120, 40], [200, 60]];

/** Defines the tests of `scenes`. `open` returns the screen after the scene's events and keys. */
export const testScenes = <S extends Scene>(
  scenes: readonly S[],
  open: (scene: S, columns: number, rows: number) => Promise<Screen>,
): void => {
  /** Draws the scene, asserts the rules that apply to every frame, and returns the frame. */
  const frameOf = async (scene: S, [columns, rows]: Size): Promise<string> => {
    const screen = await open(scene, columns, rows);
    onTestFinished(screen.close);
    const frame = screen.text();
    expect(screen.overflowed(), frame).toBe(false);
    expect(frame).not.toContain('could not be drawn');
    // xterm keeps no control characters in cells. A broken escape sequence would leave text such as "[31m".
    expect(frame).not.toMatch(/\p{Control}(?<!\n)|\[\d+m/u);
    // Only a node's own text may have other characters.
    if (scene.theme?.ascii) expect(frame.replace('日本語', '')).toMatch(/^[\x20-\x7e\n]*$/u);
    return frame;
  };
  const namesByFrame = new Map<string, string>();

  it.each(scenes)('the scene $name contains its expected texts', async (scene) => {
    const size = scene.size ?? STANDARD;
    const frame = await frameOf(scene, size);
    for (const text of scene.shows)
      expect(frame.replaceAll(/\s+/gu, ' '), `missing: ${text}\n${frame}`).toContain(text);
    // Two equal frames mean that the keys of one scene no longer do anything.
    expect(namesByFrame.get(frame), 'another scene has the same frame').toBeUndefined();
    namesByFrame.set(frame, scene.name);
    if (scene.hasSnapshot)
      await expect(`${frame}\n`).toMatchFileSnapshot(join(SNAPSHOTS, `${scene.name}.txt`));
  });

  const scenesAtOtherSizes = scenes.flatMap((scene) =>
    SIZES.filter((size) => String(size) !== String(scene.size ?? STANDARD)).map((size) => ({ scene, size })),
  );
  it.each(scenesAtOtherSizes)(
    'the scene $scene.name fits a terminal of size $size',
    async ({ scene, size }) => {
      await frameOf(scene, size);
    },
  );
};
