/** The French texts about the floating IP. */
export const floatingIpFr = {
  problems: {
    'floatingIp.idle':
      'Aucun nœud ne porte encore l’IP flottante {address}, car le proxy démarre avec le premier domaine.',
    'floatingIp.paused': 'Le leader ne gère pas l’IP flottante {address} pendant la reprise après sinistre.',
    'floatingIp.unverified': 'Le serveur vers lequel l’hébergeur route l’IP flottante {address} est inconnu.',
    'floatingIp.unheld': 'Aucun nœud proxy sain ne porte l’IP flottante {address}.',
    'floatingIp.duplicate': 'Plusieurs nœuds portent l’IP flottante {address} : {nodes}.',
    'floatingIp.disconnected':
      '{node} portait l’IP flottante {address}, mais n’est pas connecté au leader. Ses routes sont peut-être périmées.',
    'floatingIp.noStandby': 'Aucun autre nœud ne peut reprendre l’IP flottante {address}.',
    'floatingIp.hookFailed': 'Le hook de l’IP flottante {address} a échoué : {error}',
    'floatingIp.unhealthy': 'Le proxy de {node} échoue à son contrôle de santé.',
    'floatingIp.otherSubnet': '{node} n’a pas d’adresse dans le sous-réseau de {address}.',
    'floatingIp.noServerId': '{node} n’a pas de label {label} valide.',
    'floatingIp.tooMany': '{node} n’est pas utilisé, car {max} autres nœuds peuvent porter l’IP flottante.',
    'node.keepalivedMissing': '{node} ne peut pas porter l’IP flottante : keepalived n’est pas installé.',
    'node.floatingIpFailed': '{node} ne peut pas porter l’IP flottante : {error}',
    'node.floatingIpBlocked':
      'Le pare-feu de {node} bloque VRRP dans la chaîne « {chain} » : le nœud peut prendre l’IP flottante alors qu’un autre la porte.',
  },
  next: {
    'floatingIp.idle': 'Ajoutez un domaine à un service, ou définissez un domaine pour la console.',
    'floatingIp.paused': 'Terminez la reprise avec swarm recover.',
    'floatingIp.unverified': 'Si cela dure, vérifiez le hook.',
    'floatingIp.unheld': 'Réparez ou activez un nœud proxy.',
    'floatingIp.duplicate':
      'Autorisez VRRP (protocole IP 112) entre ces nœuds, et vérifiez qu’aucun hôte n’a l’adresse dans sa propre configuration.',
    'floatingIp.disconnected': 'Rétablissez sa connexion, ou éteignez-le pour que l’adresse se déplace.',
    'floatingIp.noStandby': 'Ajoutez, réparez ou activez un deuxième nœud proxy.',
    'floatingIp.hookFailed':
      'Le leader réessaie automatiquement. D’ici là, l’adresse ne peut pas se déplacer.',
    'floatingIp.unhealthy': 'Lisez log/proxy.log dans le répertoire de données de cet hôte.',
    'floatingIp.otherSubnet': 'VRRP ne fonctionne que dans un seul réseau local.',
    'floatingIp.noServerId': 'Donnez-lui pour valeur l’ID du serveur chez l’hébergeur.',
    'floatingIp.tooMany': 'Pour choisir les nœuds, définissez un label de nœud dans les réglages du proxy.',
    'node.keepalivedMissing':
      'Installez le paquet keepalived sur cet hôte. Le nœud réessaie automatiquement.',
    'node.floatingIpFailed':
      'Lisez log/floating-ip.log dans le répertoire de données de cet hôte. Le nœud réessaie automatiquement.',
    'node.floatingIpBlocked':
      'Autorisez le protocole IP 112 depuis les autres nœuds proxy. Voir docs/firewalls.md.',
  },
  events: { 'floating-ip.moved': 'L’IP flottante {address} est passée sur le nœud {name}.' },
} as const;
