const NEXT = 'Deploy the service again.';

/** Texts about the restrictions that wait for the next deploy of a service. */
export const safeDefaultsEn = {
  effects: {
    'safeDefault.metadata': 'The tasks will no longer reach the metadata service of a cloud.',
  },
  problems: {
    'safeDefault.metadata': '{self} can reach the metadata service of a cloud until its next deploy.',
  },
  next: {
    'safeDefault.metadata': NEXT,
  },
} as const;
