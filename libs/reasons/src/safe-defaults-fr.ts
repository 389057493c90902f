const NEXT = 'Redéployez le service.';

/** Texts about the restrictions that wait for the next deploy of a service. */
export const safeDefaultsFr = {
  effects: {
    'safeDefault.metadata': 'Les tâches n’auront plus accès au service de métadonnées du cloud.',
  },
  problems: {
    'safeDefault.metadata':
      '{self} a accès au service de métadonnées du cloud jusqu’à son prochain déploiement.',
  },
  next: {
    'safeDefault.metadata': NEXT,
  },
} as const;
