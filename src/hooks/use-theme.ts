/** Gives components the glyphs and colours. */
import { createContext, use } from 'react';
import { createTheme, type Theme } from '../views/theme.ts';

export const ThemeContext = createContext(createTheme({ ascii: false, color: 'none' }));

export const useTheme = (): Theme => use(ThemeContext);
