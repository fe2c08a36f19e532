/** Measures the time from a key press until the program has drawn its effect. */
import type { Session } from './driver.ts';

/** These letters are so rare on the screen that their appearance must be the echo. */
const LETTERS = 'qzxwjv';

const echo = (session: Session, typed: string, from: number): Promise<number> =>
  new Promise((resolve, reject) => {
    const begun = performance.now();
    const deadline = setTimeout(() => reject(new Error(`no echo of "${typed}"\n${session.text()}`)), 5000);
    const look = (): void => {
      if (session.output().slice(from).includes(typed)) {
        clearTimeout(deadline);
        resolve(performance.now() - begun);
      } else setImmediate(look);
    };
    look();
  });

/** Types a word into the filter and removes it. Returns the ms from each letter to its echo. */
export const timeWord = async (session: Session): Promise<readonly number[]> => {
  const samples: number[] = [];
  session.type('/');
  await session.until(/enter keep/);
  let typed = '';
  for (const letter of LETTERS) {
    typed += letter;
    const from = session.output().length;
    session.type(letter);
    samples.push(await echo(session, typed, from));
  }
  session.type('esc');
  await session.until((text) => !text.includes(typed));
  return samples;
};
