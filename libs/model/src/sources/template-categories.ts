// The console imports this module, so it must not load zod.
export const TEMPLATE_CATEGORIES = [
  'database',
  'storage',
  'web',
  'collaboration',
  'monitoring',
  'other',
] as const;
export type TemplateCategory = (typeof TEMPLATE_CATEGORIES)[number];
