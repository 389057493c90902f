import type { Language } from './languages.ts';

const text = (en: string, fr: string): Readonly<Record<Language, string>> => ({ en, fr });

const REASONS: Readonly<Record<string, Readonly<Record<Language, string>>>> = {
  placed: text('no better node is eligible', 'aucun meilleur nœud n’est éligible'),
  global: text('global service', 'service global'),
  job: text('job', 'job'),
  optedOut: text('excluded by the label skep.rebalance', 'exclu par le label skep.rebalance'),
  sidecar: text(
    'shares its network namespace with another service',
    'partage son espace de noms réseau avec un autre service',
  ),
  staticAddress: text('has a static IP address', 'a une adresse IP statique'),
  volume: text('mounts a volume', 'monte un volume'),
  hostData: text(
    'has a writable bind mount or a data directory',
    'a un bind mount en écriture ou un répertoire de données',
  ),
  imageVolume: text('its image declares a volume', 'son image déclare un volume'),
  noRestart: text('the restart condition is none', 'la condition de redémarrage est none'),
  hostPort: text('clients use the address of its node', 'les clients utilisent l’adresse de son nœud'),
  identity: text('each slot is a member with an identity', 'chaque slot est un membre avec une identité'),
  standby: text('a move could stop its active task', 'un déplacement pourrait arrêter sa tâche active'),
  atMostOnce: text('the service runs at most once', 'le service s’exécute au plus une fois'),
  singleton: text(
    'a move would stop the only replica of a stop-first service',
    'un déplacement arrêterait l’unique réplica d’un service en stop-first',
  ),
  degraded: text(
    'a replica of the stop-first service is missing',
    'il manque un réplica au service en stop-first',
  ),
  updating: text('the service is being updated', 'le service est en cours de mise à jour'),
  notRunning: text(
    'the task is not running, or is being replaced',
    'la tâche ne s’exécute pas ou est en cours de remplacement',
  ),
  nodeInactive: text('its node is not ready and active', 'son nœud n’est pas prêt et actif'),
  earlierFailure: text('another move of the service failed', 'un autre déplacement du service a échoué'),
  targetUnavailable: text(
    'the new node cannot run the task',
    'le nouveau nœud ne peut pas exécuter la tâche',
  ),
  budget: text('the hourly budget is used up', 'le budget horaire est épuisé'),
  replaced: text(
    'the service or its nodes changed during the move',
    'le service ou ses nœuds ont changé pendant le déplacement',
  ),
  taskFailed: text('the new task failed', 'la nouvelle tâche a échoué'),
  timeout: text(
    'the new task did not become healthy in time',
    'la nouvelle tâche n’est pas devenue saine à temps',
  ),
};

/** Describes why a task stays on its node. Returns the code itself if it is unknown, such as one from a newer manager. */
export function describeStayReason(code: string, language: Language): string {
  return REASONS[code]?.[language] ?? code;
}
