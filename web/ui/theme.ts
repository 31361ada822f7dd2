/** Light or dark: as the system says, until the reader chooses the other. */
import { signal } from '@preact/signals';

const key = 'tessera-theme';
const darkSystem = matchMedia('(prefers-color-scheme: dark)');
const systemTheme = (): string => (darkSystem.matches ? 'dark' : 'light');

/** For what draws on a canvas, and so does not follow the style sheets by itself. */
export const theme = signal('');

export function applyTheme(): void {
  const chosen = localStorage.getItem(key) ?? systemTheme();
  document.documentElement.dataset['theme'] = chosen;
  theme.value = chosen;
  darkSystem.addEventListener('change', applyTheme);
}

export function toggleTheme(): void {
  const next = theme.value === 'dark' ? 'light' : 'dark';
  if (next === systemTheme()) localStorage.removeItem(key);
  else localStorage.setItem(key, next);
  applyTheme();
}
