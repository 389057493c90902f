const NEXT = 'Redéployez le service.';

/** Texts about the restrictions that wait for the next deploy of a service. */
export const safeDefaultsFr = {
  effects: {
    'safeDefault.pluginVolume':
      'Les volumes anonymes des plugins devront avoir un nom, ou le label skep.disposable.',
    'safeDefault.localData':
      'Chaque tâche restera sur le nœud qui a les fichiers de ses chemins d’hôte et de ses volumes anonymes.',
    'safeDefault.metadata':
      'Les tâches n’auront plus accès au service de métadonnées du cloud, sauf si skep.network.allow-metadata vaut true.',
    'safeDefault.internalNetworks':
      'Les tâches ne pourront plus se connecter hors de leurs réseaux internes.',
    'safeDefault.dns': 'Les tâches ne résoudront plus les noms externes, car allow-to vaut none.',
    'safeDefault.bypass':
      'Aucun port ni aucune route ne contournera les restrictions d’accès sans être marqué comme public.',
    'safeDefault.imageAccess':
      'Le service n’utilisera que les images et les identifiants de registre auxquels son projet a accès.',
  },
  problems: {
    'safeDefault.pluginVolume':
      'Chaque tâche de {self} reçoit d’un plugin un nouveau volume vide, donc son prochain déploiement sera refusé.',
    'safeDefault.localData':
      '{self} peut démarrer sur un autre nœud sans les fichiers de ses chemins d’hôte ou de ses volumes anonymes jusqu’à son prochain déploiement.',
    'safeDefault.internalNetworks':
      '{self} n’a que des réseaux internes, mais accède à Internet jusqu’à son prochain déploiement.',
    'safeDefault.dns':
      'Les requêtes DNS de {self} quittent le cluster malgré allow-to: none, jusqu’à son prochain déploiement.',
    'safeDefault.metadata':
      '{self} a accès au service de métadonnées du cloud jusqu’à son prochain déploiement.',
    'safeDefault.bypass':
      'Un port publié ou une route contourne une restriction d’accès de {self} ou d’un service voisin. Son prochain déploiement sera donc refusé.',
    'safeDefault.imageAccess':
      '{self} dépend peut-être d’identifiants de registre que son projet n’a pas. Son prochain déploiement vérifiera l’accès à ses images.',
  },
  next: {
    'safeDefault.pluginVolume':
      'Donnez un nom au volume. Si c’est un cache, ajoutez le label skep.disposable au service.',
    'safeDefault.localData': NEXT,
    'safeDefault.internalNetworks': NEXT,
    'safeDefault.dns': NEXT,
    'safeDefault.metadata': NEXT,
    'safeDefault.bypass':
      'Retirez le port ou restreignez la route. Si l’ouverture est voulue, définissez skep.public-ports ou l’option de route public.',
    'safeDefault.imageAccess':
      'Si une image est privée, partagez des identifiants de son registre avec le projet. Redéployez ensuite le service.',
  },
} as const;
