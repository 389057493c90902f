/** The French texts about domains and the ingress proxy. */
export const domainsFr = {
  problems: {
    'domain.unverified': 'On ignore si {domain} fonctionne : aucune requête récente n’a été servie.',
    'start.listen': 'La tâche attend que son port {port} accepte les connexions.',
    'domain.conflict': '{domain} n’est pas servi, car il est en conflit avec {other} de {holder}.',
    'domain.incoming': '{holder} sert {domain} jusqu’à ce que {service} soit prêt.',
    'domain.noTasks': 'Les requêtes vers {domain} échouent, car aucune tâche de {service} n’est prête.',
    'domain.refused':
      'Les requêtes vers {domain} échouent, car les tâches de {service} n’acceptent aucune connexion sur le port {port}.',
    'domain.failing':
      'Les dernières requêtes vers {domain} ({service}, port {port}) ont toutes échoué avec une erreur de serveur (5xx).',
    'domain.maintenance': '{domain} est en mode maintenance et répond avec le statut 503.',
    'domain.authMissing':
      'Les requêtes vers {domain} échouent, car aucun service d’authentification n’a le domaine {auth}.',
    'domain.authDown':
      'Les requêtes vers {domain} échouent, car aucune tâche de son service d’authentification {service} ne s’exécute.',
    'proxy.noNodes': 'Aucun proxy ne fonctionne, car aucun nœud n’a le label {label}.',
    'proxy.unreachable':
      '{node} n’est pas connecté au leader : son proxy est arrêté ou ses routes sont périmées.',
    'proxy.others': 'Autres nœuds qui ne peuvent pas servir les domaines : {count}.',
    'node.proxyMissing': '{node} ne peut pas servir les domaines : HAProxy n’est pas installé.',
    'node.proxyPortInUse':
      '{node} ne peut pas servir les domaines sur le port {ports} : un autre processus ou un service l’utilise.',
    'node.proxyFailed': 'Le proxy de {node} n’a pas les routes actuelles : {error}',
  },
  next: {
    'domain.unverified': 'Envoyez une requête au domaine.',
    'start.listen':
      'Si cela dure, vérifiez le port et que l’application écoute sur 0.0.0.0. Pour ne pas attendre, ajoutez le label de service skep.port-readiness=false.',
    'domain.conflict': 'Retirez le domaine de l’un des deux.',
    'domain.incoming': 'Si cela dure, vérifiez les tâches de {service}.',
    'domain.noTasks': 'Vérifiez les tâches de {service}.',
    'domain.refused':
      'Indiquez pour le domaine le port sur lequel l’application écoute, à l’adresse 0.0.0.0.',
    'domain.failing':
      'Lisez les journaux de {service}. Après un statut 502, vérifiez que son port {port} sert du HTTP, et indiquez le port ou le protocole du domaine.',
    'domain.maintenance': 'Pour y mettre fin, retirez l’option maintenance de sa route.',
    'domain.authMissing':
      'Indiquez dans forward-auth le domaine exact d’une route HTTP qui n’a pas elle-même de forward-auth.',
    'domain.authDown': 'Vérifiez les tâches de {service}.',
    'proxy.noNodes': 'Ajoutez le label à un nœud, ou retirez-le des réglages du proxy.',
    'proxy.unreachable': 'Retirez son adresse du DNS jusqu’à son retour.',
    'proxy.others': 'Vérifiez l’état du proxy sur chaque nœud.',
    'node.proxyMissing': 'Installez le paquet haproxy sur cet hôte. Le nœud réessaie automatiquement.',
    'node.proxyPortInUse':
      'Libérez le port, ou choisissez d’autres ports ou nœuds dans les réglages du proxy. Le nœud réessaie automatiquement.',
    'node.proxyFailed':
      'Lisez log/proxy.log dans le répertoire de données de cet hôte. Le nœud réessaie automatiquement.',
  },
} as const;
