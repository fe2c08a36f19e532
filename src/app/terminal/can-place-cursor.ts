/** False if TERM is "dumb" or not set: such a terminal prints escape codes as text. */
export const canPlaceCursor = (term = ''): boolean => term !== '' && term !== 'dumb';
