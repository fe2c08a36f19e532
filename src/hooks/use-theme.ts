/** Gives components the glyphs and colours. */
import { createContext, use } from 'react';
import { createTheme, type Theme } from './screen/theme.ts';

export const ThemeContext = createContext(createTheme({ ascii: false, color: 'none' }));

export const useTheme = (): Theme => use(ThemeContext);
