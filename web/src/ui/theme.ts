const STORED_THEME = "kith.theme";

export const THEMES = { system: "Auto", light: "Light", dark: "Dark" };

export const storedTheme = () => localStorage.getItem(STORED_THEME) ?? "system";

export function applyTheme(theme: string) {
  localStorage.setItem(STORED_THEME, theme);
  document.documentElement.dataset.theme = theme;
}
