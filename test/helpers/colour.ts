/** Computes how people see colours: WCAG contrast, colour blindness, and how different two colours look. */

type Triple = readonly [number, number, number];

const channel = (hex: string, offset: number): number =>
  Number.parseInt(hex.slice(offset, offset + 2), 16) / 255;

/** Linear light, 0 to 1. */
const toLinearRgb = (hex: string): Triple => {
  const linearChannel = (offset: number): number => {
    const value = channel(hex, offset);
    return value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4;
  };
  return [linearChannel(1), linearChannel(3), linearChannel(5)];
};

const dotProduct = ([a, b, c]: Triple, [x, y, z]: Triple): number => a * x + b * y + c * z;

const luminance = (hex: string): number => dotProduct([0.2126, 0.7152, 0.0722], toLinearRgb(hex));

/** WCAG 2: from 1 to 21. */
export const contrast = (one: string, other: string): number => {
  const [dark = 0, light = 0] = [luminance(one), luminance(other)].sort((a, b) => a - b);
  return (light + 0.05) / (dark + 0.05);
};

export type ColourVision = 'full' | 'protanopia' | 'deuteranopia' | 'tritanopia';

/** Machado, Oliveira and Fernandes 2009, severity 1, on linear light. */
const VISIONS: Readonly<Record<ColourVision, readonly [Triple, Triple, Triple]>> = {
  full: [
    [1, 0, 0],
    [0, 1, 0],
    [0, 0, 1],
  ],
  protanopia: [
    [0.152286, 1.052583, -0.204868],
    [0.114503, 0.786281, 0.099216],
    [-0.003882, -0.048116, 1.051998],
  ],
  deuteranopia: [
    [0.367322, 0.860646, -0.227968],
    [0.280085, 0.672501, 0.047413],
    [-0.01182, 0.04294, 0.968881],
  ],
  tritanopia: [
    [1.255528, -0.076749, -0.178779],
    [-0.078411, 0.930809, 0.147602],
    [0.004733, 0.691367, 0.3039],
  ],
};

const perceivedColour = (hex: string, vision: ColourVision): Triple => {
  const light = toLinearRgb(hex);
  const [r, g, b] = VISIONS[vision].map((row) => Math.min(1, Math.max(0, dotProduct(row, light))));
  return [r ?? 0, g ?? 0, b ?? 0];
};

/** CIE L*a*b*, white D65. */
const toLab = (light: Triple): Triple => {
  const labTransfer = (t: number): number => (t > 216 / 24389 ? Math.cbrt(t) : (841 / 108) * t + 4 / 29);
  const x = labTransfer(dotProduct([0.4124564, 0.3575761, 0.1804375], light) / 0.95047);
  const y = labTransfer(dotProduct([0.2126729, 0.7151522, 0.072175], light));
  const z = labTransfer(dotProduct([0.0193339, 0.119192, 0.9503041], light) / 1.08883);
  return [116 * y - 16, 500 * (x - y), 200 * (y - z)];
};

/** Delta E (1976) of two colours with this kind of sight: 2 is just visible, 100 is black against white. */
export const colourDistance = (one: string, other: string, vision: ColourVision): number => {
  const a = toLab(perceivedColour(one, vision));
  const b = toLab(perceivedColour(other, vision));
  return Math.hypot(a[0] - b[0], a[1] - b[1], a[2] - b[2]);
};

const LEVELS = [0, 95, 135, 175, 215, 255] as const;

/** A colour of xterm's cube (16 to 231) or of its greys (232 to 255). */
export const xtermColor = (index: number): string => {
  const grey = 8 + (index - 232) * 10;
  const offset = index - 16;
  const levels =
    index >= 232
      ? [grey, grey, grey]
      : [Math.floor(offset / 36), Math.floor(offset / 6) % 6, offset % 6].map((level) => LEVELS[level] ?? 0);
  return `#${levels.map((level) => level.toString(16).padStart(2, '0')).join('')}`;
};
