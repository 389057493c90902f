import { ALL_SETTINGS, type SettingLabel } from './registry.ts';

const FRENCH: Readonly<Record<string, string>> = {
  'skep.domain': 'domaines que le proxy route vers le service',
  'skep.domain.port': 'port qui reçoit les requêtes ; détecté s’il est absent',
  'skep.domain.protocol': 'protocole des tâches',
  'skep.domain.certificate': 'émetteur du certificat ; none ne sert que du HTTP en clair',
  'skep.domain.redirect-from': 'hôtes redirigés vers le premier domaine',
  'skep.domain.allow-http': 'servir le HTTP en clair au lieu de le rediriger',
  'skep.domain.strip-prefix': 'retirer le chemin du domaine des requêtes',
  'skep.domain.sticky': 'garder chaque navigateur sur une tâche, avec un cookie de session',
  'skep.domain.allow': 'seuls clients autorisés ; les autres reçoivent le statut 403',
  'skep.domain.basic-auth': 'secret contenant les utilisateurs et leurs mots de passe',
  'skep.domain.public': 'accepter que la route contourne les restrictions d’accès d’une autre',
  'skep.domain.max-body': 'taille maximale du corps d’une requête ; au-delà, statut 413',
  'skep.domain.timeout': 'délai maximal de réponse ou de pause d’une tâche ; au-delà, statut 504',
  'skep.domain.access-log': 'écrire un journal d’accès',
  'skep.domain.hsts': 'envoyer Strict-Transport-Security',
  'skep.domain.remove-request-headers': 'en-têtes à retirer des requêtes',
  'skep.domain.remove-response-headers': 'en-têtes à retirer des réponses',
  'skep.domain.cors-origins': 'origines autorisées à envoyer des requêtes CORS',
  'skep.domain.compress': 'compresser les réponses textuelles',
  'skep.domain.rate-limit': 'débit maximal de requêtes par client',
  'skep.domain.maintenance': 'répondre avec la page de maintenance',
  'skep.domain.maintenance-allow': 'clients exemptés de la maintenance',
  'skep.domain.maintenance-page': 'page personnalisée du mode maintenance',
  'skep.domain.error-page': 'page personnalisée des erreurs du proxy',
  'skep.domain.forward-auth': 'service qui authentifie chaque requête',
  'skep.domain.forward-auth-path': 'chemin interrogé par forward-auth',
  'skep.domain.forward-auth-headers': 'en-têtes d’identité définis par le service d’authentification',
  'skep.domain.proxy-protocol': 'envoyer l’adresse du client aux tâches en passthrough',
  'skep.domain.request-header.NAME': 'définir un en-tête des requêtes',
  'skep.domain.response-header.NAME': 'définir un en-tête des réponses',
  'skep.autoscale.min': 'nombre minimal de réplicas',
  'skep.autoscale.max': 'nombre maximal de réplicas',
  'skep.autoscale.cpu': 'utilisation CPU cible par tâche, comme 0.5 ou 70%',
  'skep.autoscale.memory': 'utilisation mémoire cible par tâche, comme 256m ou 70%',
  'skep.autoscale.requests': 'cible de requêtes par seconde et par tâche, mesurée au proxy',
  'skep.autoscale.up-window': 'durée de forte utilisation avant d’ajouter des réplicas',
  'skep.autoscale.down-window': 'durée de faible utilisation avant de retirer des réplicas',
  'skep.schedule': 'exécuter le job selon une expression cron, ou seulement sur demande avec manual',
  'skep.schedule.timezone': 'fuseau horaire de la planification',
  'skep.schedule.concurrency': 'politique lorsqu’une exécution est due pendant une autre',
  'skep.schedule.deadline': 'retard maximal d’une exécution avant qu’elle soit manquée',
  'skep.schedule.timeout': 'durée maximale d’une exécution, nouvelles tentatives comprises',
  'skep.backup.before': 'commande exécutée avant chaque sauvegarde des volumes',
  'skep.backup.after': 'commande exécutée après chaque sauvegarde des volumes',
  'skep.backup.check': 'commande qui vérifie les données lors d’un test de restauration',
  'skep.backup.timeout': 'durée maximale de chaque commande de sauvegarde',
  'skep.backup.freeze-timeout': 'durée maximale du gel pendant une sauvegarde',
  'skep.disposable': 'traiter les données comme un cache, qui ne lie aucune tâche et n’est pas sauvegardé',
  'skep.standbys': 'nombre d’autres nœuds qui gardent une copie répliquée des volumes',
  'skep.failover.max-lag': 'retard maximal d’une copie de secours pour un basculement automatique',
  'skep.volume-size': 'taille maximale de l’ensemble des volumes d’une tâche, par exemple 20g',
  'skep.concurrent-writes': 'autoriser deux tâches à écrire en même temps dans un volume',
  'skep.data-directories': 'chemins montés de l’hôte qui lient les tâches et sont sauvegardés',
  'skep.plugin.storage': 'emplacement où le plugin de volume stocke les données',
  'skep.image.watch': 'vérifier le tag de l’image à cet intervalle et déployer les nouveaux digests',
  'skep.image.range': 'suivre la plus haute version d’une plage comme ^1.4, au lieu d’un seul tag',
  'skep.image.action': 'action de la surveillance lorsqu’une nouvelle image existe',
  'skep.sleep': 'arrêter les tâches après cette durée sans requête, et les démarrer pour la suivante',
  'skep.sleep.timeout': 'durée pendant laquelle le proxy retient une requête lors du réveil',
  'skep.skip-previews': 'exclure le service des previews de sa stack',
  'skep.update.strategy': 'manière dont une nouvelle révision reçoit le trafic',
  'skep.update.steps': 'pourcentages des requêtes que reçoit un canary avant la bascule',
  'skep.update.step-duration': 'durée minimale de chaque palier d’un canary',
  'skep.update.min-requests': 'réponses qu’un canary doit envoyer à chaque palier',
  'skep.update.max-error-rate': 'part d’erreurs serveur tolérée en plus de la dernière bonne révision',
  'skep.update.max-latency':
    'latence p95 maximale d’un canary, en multiple de celle de la dernière bonne révision',
  'skep.update.promotion': 'si la bascule attend une promotion ; par défaut, seulement en blue-green',
  'skep.update.test-domain': 'domaine du service qui mène à la nouvelle révision avant la bascule',
  'skep.update.keep':
    'durée de conservation des anciennes tâches après la bascule ; 10m par défaut en blue-green',
  'skep.update.deadline': 'durée sans progression avant l’échec d’une mise à jour',
  'skep.after': 'services que les nouvelles tâches attendent',
  'skep.at-most-once': 'ne remplacer une tâche que si son arrêt est certain, même si son nœud est en panne',
  'skep.failover': 'avec automatic, un nœud isolé arrête les tâches, qui sont remplacées sans confirmation',
  'skep.rebalance': 'false exclut le service du rééquilibrage ; true l’autorise même avec stop-first',
  'skep.peer-discovery': 'résoudre tasks.NAME et les noms de slots avant que les tâches soient saines',
  'skep.port-readiness': 'attendre que les nouvelles tâches écoutent sur leurs ports',
  'skep.readiness.command': 'commande qui doit réussir pour qu’une tâche reçoive du trafic, sans redémarrage',
  'skep.readiness.interval': 'intervalle entre deux readiness checks',
  'skep.readiness.timeout': 'délai maximal d’un readiness check',
  'skep.readiness.retries': 'nombre d’échecs consécutifs après lequel une tâche n’est plus prête',
  'skep.readiness.standby-exit-code': 'code de sortie du readiness check pour une tâche saine en standby',
  'skep.mesh.PORT': 'répartition d’un port publié : sur toutes les tâches, ou de préférence en local',
  'skep.expose': 'port par défaut des domaines',
  'skep.public-ports':
    'ports du conteneur publiables bien qu’ils contournent les restrictions d’accès d’un domaine',
  'skep.takeover': 'stacks ou services dont ce service peut reprendre les domaines',
  'skep.network.allow-from': 'seuls services autorisés à se connecter à celui-ci, avec des ports facultatifs',
  'skep.network.allow-to':
    'seules adresses hors du cluster que les tâches peuvent joindre, avec des ports facultatifs',
  'skep.network.allow-projects': 'autres projets autorisés à utiliser les ports publiés et les domaines',
  'skep.network.allow-metadata':
    'autoriser les tâches à joindre le service de métadonnées du cloud, qui détient les identifiants du nœud',
  'skep.network.node-ports': 'ports des nœuds que les tâches peuvent joindre malgré leur isolation',
  'skep.builder': 'ne construire les images que sur les nœuds portant ce label',
  'skep.git-hosts': 'serveurs Git autorisés à recevoir le secret',
  'skep.vault': 'chemin et clé dans Vault ou OpenBao d’où le secret tire sa valeur',
} satisfies Record<SettingLabel, string>;

const NOTES = {
  en: {
    default: 'Default:',
    permission: 'Requires',
    replaces: 'Adding or removing it can replace the tasks.',
  },
  fr: {
    default: 'Par défaut :',
    permission: 'Nécessite',
    replaces: 'L’ajouter ou le retirer peut remplacer les tâches.',
  },
};

/** Returns the help for editors, by label. */
export function settingHelpOf(locale: 'en' | 'fr'): Record<string, string> {
  const notes = NOTES[locale];
  const entries = [...ALL_SETTINGS].map(([label, setting]) => {
    const help = (locale === 'fr' ? FRENCH[label] : undefined) ?? setting.help;
    const sentences = [
      `${help.charAt(0).toUpperCase()}${help.slice(1)}.`,
      setting.default && `${notes.default} \`${setting.default}\`.`,
      setting.permission && `${notes.permission} \`${setting.permission}\`.`,
      setting.replacesTasks && notes.replaces,
    ];
    return [label, sentences.filter((each) => each !== undefined).join(' ')] as const;
  });
  return Object.fromEntries(entries);
}
