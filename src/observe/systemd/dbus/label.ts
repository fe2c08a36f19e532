/** Encodes names for D-Bus object paths in the same way as systemd, and decodes them. Pure. */

/** `chainfire_2eservice`: every byte that is not a letter or digit, and a digit at the start, is written in hex. */
export const busLabel = (name: string): string => {
  if (name === '') return '_';
  return [...Buffer.from(name)]
    .map((byte, index) => {
      const char = String.fromCharCode(byte);
      const isPlain = /[A-Za-z]/u.test(char) || (index > 0 && /\d/u.test(char));
      return isPlain ? char : `_${byte.toString(16).padStart(2, '0')}`;
    })
    .join('');
};

/** The name behind a label; undefined for text that is none. It comes from a node: it may be anything. */
export const nameOfLabel = (label: string): string | undefined => {
  if (!/^(?:[A-Za-z0-9]|_[0-9a-f]{2})+$/u.test(label)) return undefined;
  const bytes = label.replaceAll(/_([0-9a-f]{2})/gu, (_, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
  return Buffer.from(bytes, 'latin1').toString();
};
