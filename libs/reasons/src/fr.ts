import { autoscaleFr } from './autoscale-fr.ts';
import { certificatesFr } from './certificates-fr.ts';
import { detailsFr } from './details-fr.ts';
import { domainsFr } from './domains-fr.ts';
import { effectsFr } from './effects-fr.ts';
import { failoverFr } from './failover-fr.ts';
import { floatingIpFr } from './floating-ip-fr.ts';
import { healthFr } from './health-fr.ts';
import { imageWatchFr } from './image-watch-fr.ts';
import { noticesFr } from './notices-fr.ts';
import { POLICIES_FR } from './policies-fr.ts';
import { previewsFr } from './previews-fr.ts';
import { quotasFr } from './quotas-fr.ts';
import { readinessFr } from './readiness-fr.ts';
import { replicationFr } from './replication-fr.ts';
import { rolloutsFr } from './rollouts-fr.ts';
import { safeDefaultsFr } from './safe-defaults-fr.ts';
import { schedulesFr } from './schedules-fr.ts';
import { setupFr } from './setup-fr.ts';
import type { Texts } from './texts.ts';
import { trafficFr } from './traffic-fr.ts';
import { USAGE_FR } from './usage-fr.ts';
import { vaultFr } from './vault-fr.ts';
import { volumesFr } from './volumes-fr.ts';

export const fr: Texts = {
  effects: { ...effectsFr, ...safeDefaultsFr.effects },
  problems: {
    ...previewsFr.problems,
    ...trafficFr.problems,
    ...failoverFr.problems,
    ...readinessFr.problems,
    ...autoscaleFr.problems,
    ...quotasFr.problems,
    ...certificatesFr.problems,
    ...rolloutsFr.problems,
    ...schedulesFr.problems,
    ...setupFr.problems,
    ...safeDefaultsFr.problems,
    ...volumesFr.problems,
    ...replicationFr.problems,
    ...domainsFr.problems,
    ...floatingIpFr.problems,
    ...vaultFr.problems,
    ...imageWatchFr.problems,
    ...healthFr.problems,
    'sched.constraint': 'Aucun nœud ne satisfait la contrainte {constraint}.',
    'sched.constraintNode': '{node} ne satisfait pas la contrainte {constraint}.',
    'sched.resourcesSystem':
      'Pas assez de {res} : {need} requis, au plus {max} disponibles (sur {node}, qui réserve {system} pour Skep).',
    'sched.resources': 'Pas assez de {res} : {need} requis, au plus {max} disponibles (sur {node}).',
    'sched.port': 'Le port {port} est déjà utilisé par {service}.',
    'sched.portUnnamed': 'Un port publié est déjà utilisé sur tous les nœuds.',
    'sched.platform': 'L’image ne prend pas en charge {platform} ({n} nœuds sur {m}).',
    'sched.maxreplicas': 'Tous les nœuds ont atteint le maximum de réplicas par nœud ({n}).',
    'sched.drained': 'Tous les nœuds éligibles sont drainés ou en pause.',
    'sched.plugin': 'Aucun nœud ne dispose du plugin {plugin}.',
    'sched.ipv6': 'La tâche a besoin d’IPv6, qui est désactivé sur les nœuds.',
    'sched.encryption': 'Le réseau {net} est chiffré, et {node} ne peut pas chiffrer : {cause}.',
    'sched.network': 'Le réseau {net} n’a plus d’adresse IP libre.',
    'sched.networkUnnamed': 'Un des réseaux de la tâche n’a plus d’adresse IP libre.',
    'sched.networkMissing': 'Le réseau {net} n’existe pas.',
    'sched.subnet': 'Le réseau {net} n’a pas de sous-réseau, faute de sous-réseau ou d’ID VXLAN libre.',
    'sched.staticAddress': 'L’adresse statique du service sur le réseau {net} n’est pas disponible.',
    'sched.portRange': 'Aucun port n’est libre dans la plage des ports publiés dynamiquement.',
    'sched.sidecar': 'Aucun nœud ne peut exécuter à la fois cette tâche et son sidecar {sidecar}.',
    'sched.target': 'Cette tâche utilise le réseau de {target}, dont la tâche n’a pas encore de nœud.',
    'sched.colocation': 'Cette tâche doit tourner sur {node} avec {target}, mais ne le peut pas ({cause}).',
    'start.sidecar': 'La tâche attend le démarrage de son sidecar {service}.',
    'sched.after': 'En attente du service {service}.',
    'sched.afterUnnamed': 'En attente des dépendances.',
    'stack.moveFailed':
      'Le déplacement de la stack {self} vers un autre projet a échoué. La stack est inchangée.',
    'stack.restoreFailed': 'La restauration de la stack {self} n’a pas abouti : {why}',
    'image.notfound': 'L’image {ref} est introuvable sur {registry}.',
    'image.auth': '{registry} a refusé les identifiants pour {ref}.',
    'image.login': '{registry} exige une authentification pour {ref}.',
    'image.ratelimit': 'Pull de {ref} impossible : la limite de requêtes de {registry} est atteinte.',
    'image.network': '{node} n’a pas {ref} et ne peut pas joindre {registry}.',
    'image.ambiguous': '{ref} désigne des images différentes selon les nœuds : {images}.',
    'image.gone': 'L’image {ref} n’est disponible sur aucun nœud ni dans un registre.',
    'start.command': 'L’exécutable {cmd} est introuvable dans l’image.',
    'start.commandUnnamed': 'La commande est introuvable dans l’image (code de sortie 127).',
    'start.permission': '{cmd} n’est pas exécutable dans l’image.',
    'start.permissionUnnamed': 'La commande n’est pas exécutable dans l’image (code de sortie 126).',
    'start.mount': 'La source de montage {src} n’existe pas sur {node}.',
    'start.port': 'Le port {port} est déjà utilisé sur {node}.',
    'start.reserved': 'Le port {port} est réservé sur {node}.',
    'start.plugin': 'Un volume de plugin n’a pas pu être monté sur {node} : {why}',
    'start.volume': 'Un volume n’a pas pu être monté sur {node} : {why}',
    'start.log': '{node} ne peut pas joindre le récepteur de logs : {why}',
    'start.runtime': 'Le conteneur n’a pas pu démarrer sur {node} : {why}',
    'start.runtimeSilent': 'Le conteneur n’a pas pu démarrer sur {node}.',
    'run.exit': 'Le conteneur s’est arrêté avec le code {code}.',
    'run.oom': 'Mémoire insuffisante (OOM) : le conteneur a dépassé sa limite de {limit}.',
    'run.oomNode':
      'Mémoire insuffisante (OOM) : la mémoire de {node} est saturée, le noyau a tué le conteneur.',
    'run.hook': '{hook} s’est terminé avec le code {exit} : {last}',
    'run.hookSilent': '{hook} s’est terminé avec le code {exit}, sans message.',
    'run.hookLate': '{hook} a dépassé le délai de {late} : {last}',
    'run.hookLateSilent': '{hook} a dépassé le délai de {late}.',
    'run.hookOther': '{hook} a échoué ({why}) : {last}',
    'run.hookUnended': '{hook} a échoué ({why}).',
    'run.crashloop': '{n} arrêts en {t} ; redémarrage après {d}.',
    'run.maxattempts': 'Abandon après {n} tentatives.',
    'run.left': 'Pas de redémarrage, conformément à la politique de redémarrage ({condition}).',
    'run.loop': '{count} arrêts depuis {since}, le dernier avec le code {code}.',
    'run.loopNoCode': '{count} échecs depuis {since}.',
    'run.done': 'Le conteneur s’est arrêté avec le code 0.',
    'engine.unknown': 'La tâche s’est arrêtée sans que son nœud en indique la cause.',
    'engine.unknownSaid': 'Message du nœud : {raw}',
    'task.pending': 'En attente de placement sur un nœud.',
    'task.lost': '{node} est injoignable : l’état de la tâche est inconnu.',
    'service.down': 'Indisponible, {healthy} sur {desired} en exécution.',
    'service.degraded': 'Dégradé, seulement {healthy} sur {desired} en exécution.',
    'service.looping': 'Redémarrages en boucle, tâches saines : {healthy} sur {desired}.',
    'service.unallocated': 'Démarrage impossible pour {unallocated} de ses tâches.',
    'service.unplaced': 'Aucun nœud éligible pour {count} de ses tâches.',
    'service.updating': 'La mise à jour ne progresse plus ({done} sur {total}).',
    'service.starting': 'Démarrage inachevé, {healthy} sur {desired} en exécution.',
    'service.waiting': 'En attente de la dépendance {service}.',
    'service.blocked': 'Bloqué par la dépendance {service}.',
    'service.dependency.failed': 'La dépendance {service} a échoué.',
    'service.dependency.unhealthy': 'Le health check de la dépendance {service} a échoué.',
    'service.dependency.looping': 'La dépendance {service} redémarre en boucle.',
    'service.dependency.rolledBack':
      'La mise à jour de la dépendance {service} a été annulée par un rollback.',
    'service.dependency.cycle': 'Le service {service} dépend de lui-même.',
    'service.jobFailed': 'Le job a échoué, tâches terminées : {healthy} sur {desired}.',
    'service.jobRunning': 'Le job est retardé, tâches terminées : {healthy} sur {desired}.',
    'service.pausedBy': 'Mise à jour suspendue par {by}.',
    'service.paused': 'Mise à jour suspendue.',
    'service.rollingBack': 'Rollback en cours ({done} sur {total}).',
    'service.rollbackPaused': 'Le rollback a échoué et est suspendu.',
    'service.rolledBack': 'La dernière mise à jour a été annulée par un rollback.',
    'service.updated': 'Mise à jour terminée.',
    'service.watchFailing': 'La surveillance de l’image de {service} échoue : {error}',
    'node.down': 'Le nœud {node} est hors ligne.',
    'node.unknown': 'Le nœud {node} n’a pas envoyé de heartbeat depuis la dernière élection du leader.',
    'node.portConflict':
      '{node} ne peut pas servir le port publié {ports} : un autre processus de l’hôte l’utilise ou vient de le libérer.',
    'node.portReserved':
      '{node} ne sert pas le port publié {ports} : il est réservé pour Skep, pour le serveur SSH ou par un administrateur.',
    'node.drain': 'Arrêtée à la suite du drain de {node}.',
    'node.drained': '{node} est drainé : ses tâches sont replacées ailleurs et il n’en accepte plus.',
    'node.paused': '{node} est en pause : ses tâches continuent, mais il n’en accepte plus de nouvelles.',
    'node.logsFailing': '{node} ne peut pas transmettre les logs de {names} ({causes}).',
    'node.logsDropped': '{node} a abandonné des lignes de logs de {names} au cours des 10 dernières minutes.',
    'node.addressLost':
      '{node} a perdu son {setting} {address} sur {iface} et n’a pas trouvé d’adresse de remplacement unique.',
    'node.encryptionFailed': '{node} n’a pas de tunnel fonctionnel pour ses réseaux chiffrés : {cause}.',
    'node.encryptionBlocked': '{node} (port UDP {port}) n’a pas de handshake WireGuard avec {peers}.',
    'node.dataPathBlocked':
      '{node} ({address}) ne reçoit aucun trafic overlay de {peers} sur le port UDP {port}.',
    'node.dataPathMtu':
      '{node} ({address}) ne reçoit que les petits paquets overlay de {peers} : ceux de {lost} octets sont perdus, ceux de {passed} octets arrivent.',
    'sched.disk': 'Le disque de {node} ({path}) est presque plein, et aucun autre nœud n’est éligible.',
    'node.diskPressure':
      'Le disque de {node} ({path}) est plein à {percent} %. Le nœud n’accepte plus de nouvelles tâches.',
    'node.imageGcFailed':
      'Le disque de {node} reste plein à au moins {threshold} %, car le nettoyage automatique ne trouve plus rien à supprimer sans risque.',
    'node.diskPressureInodes':
      'Le disque de {node} ({path}) utilise {inodePercent} % de ses inodes. Le nœud n’accepte plus de nouvelles tâches.',
    'node.cloned':
      'Deux hôtes utilisent l’identité du nœud {node} : {addr} est accepté, et {cloneAddr} est refusé comme clone.',
    'node.leaderTooOld':
      'Le leader {addr} exécute une version antérieure à {version}, que le nœud {node} ne prend pas en charge. Ses conteneurs continuent de fonctionner, mais il n’accepte aucune modification.',
    'manager.lost': 'Le manager {node} est injoignable. Tolérance aux pannes restante : {tolerance}.',
    'manager.lostLast':
      'Le manager {node} est injoignable. Le cluster ne tolère plus aucune panne de manager.',
    'cluster.quorum':
      'Le manager {node} a perdu le quorum : il ne peut pas joindre {unreachable}. Il rejette les modifications, et ses données sont figées depuis {since}.',
    'cluster.noLeader':
      'Le manager {node} n’a pas de leader. Il rejette les modifications, et ses données sont figées depuis {since}.',
    'cluster.ssoPending': 'Le fournisseur d’identité {issuer} n’est pas encore vérifié.',
    'cluster.sso':
      'Impossible de vérifier les utilisateurs auprès du fournisseur d’identité {issuer} : {error}',
    'cluster.ssoNoRefresh':
      'Le fournisseur d’identité n’a émis aucun refresh token (utilisateurs concernés : {count}). Ils doivent se reconnecter après chaque intervalle de vérification.',
    'cluster.heartbeatPending': 'Aucun heartbeat vers {host} n’est encore confirmé.',
    'cluster.heartbeat': 'Le heartbeat vers {host} a échoué : {error}',
    'cluster.backup': 'Les sauvegardes nécessitent une intervention : {why}',
    'cluster.backupDamaged': 'Une sauvegarde risque de ne pas être restaurable : {why}',
    'cluster.recovery':
      'Les sauvegardes planifiées sont en pause jusqu’à la fin de la reprise après sinistre.',
    'cluster.certificate': 'Le certificat de {node} expire dans {days} jours et n’a pas été renouvelé.',
    'cluster.root': 'Le certificat de la CA racine du cluster expire dans {days} jours.',
    'cluster.caRotation': 'La rotation de la CA attend {nodes}, donc deux racines sont encore approuvées.',
    ...USAGE_FR.headlines,
    ...POLICIES_FR.headlines,
    'cluster.disk': 'Espace disque faible sur {node} : {free} libres sur {size}.',
    'cluster.files': 'Inodes bientôt épuisés sur {node} : {free} libres sur {size}.',
  },
  next: {
    ...previewsFr.next,
    ...trafficFr.next,
    ...failoverFr.next,
    ...readinessFr.next,
    ...autoscaleFr.next,
    ...quotasFr.next,
    ...certificatesFr.next,
    ...rolloutsFr.next,
    ...schedulesFr.next,
    ...setupFr.next,
    ...safeDefaultsFr.next,
    ...volumesFr.next,
    ...replicationFr.next,
    ...domainsFr.next,
    ...floatingIpFr.next,
    ...vaultFr.next,
    ...imageWatchFr.next,
    ...healthFr.next,
    'sched.constraint':
      'Adaptez un nœud à la contrainte, ou modifiez les contraintes de placement de {self}.',
    'sched.resources': 'Réduisez les réservations de {self}, ou ajoutez un nœud.',
    'sched.port': 'Publiez un autre port, ou arrêtez le service qui l’utilise.',
    'sched.platform':
      'Utilisez une image compatible avec cette plateforme, ou ajoutez un nœud d’une plateforme prise en charge.',
    'sched.maxreplicas': 'Augmentez la limite, réduisez le nombre de réplicas ou ajoutez un nœud.',
    'sched.drained': 'Activez un nœud, ou ajoutez-en un.',
    'sched.plugin': 'Démarrez le plugin sur un nœud, ou utilisez un driver disponible sur les nœuds.',
    'sched.ipv6': 'Activez IPv6 sur un nœud, ou utilisez un réseau et une adresse d’hôte sans IPv6.',
    'sched.encryption': 'Rendez WireGuard disponible sur un nœud que la tâche peut utiliser.',
    'sched.networkMissing': 'Créez le réseau, puis redéployez le service.',
    'sched.subnet': 'Supprimez les réseaux inutiles, ou agrandissez les pools d’adresses.',
    'sched.staticAddress': 'Choisissez une adresse libre du sous-réseau, ou retirez l’adresse statique.',
    'sched.portRange': 'Publiez un port fixe, ou libérez un port publié ou réservé entre 30000 et 32767.',
    'sched.network':
      'Déconnectez du réseau les services et conteneurs inutiles, ou utilisez un réseau avec un sous-réseau plus grand.',
    'sched.sidecar': 'Comparez les contraintes, les plateformes et les volumes des deux services. ',
    'sched.target': 'Cherchez pourquoi {target} est en attente.',
    'sched.colocation':
      'Corrigez cela sur {node}, ou redémarrez {target} pour déplacer les deux tâches vers un nœud adapté.',
    'start.sidecar': 'Cherchez pourquoi {service} ne démarre pas.',
    'sched.after':
      'La tâche démarre dès que ses dépendances sont prêtes. Si l’attente se prolonge, vérifiez leur état.',
    'stack.moveFailed': 'Un administrateur peut en voir la cause avec swarm stack move --status.',
    'stack.restoreFailed': 'Corrigez la cause, puis relancez la restauration.',
    'image.notfound': 'Vérifiez le nom et le tag de l’image.',
    'image.auth': 'Mettez à jour les identifiants du registre.',
    'image.login': 'Ajoutez des identifiants pour ce registre et vérifiez le nom de l’image.',
    'image.ratelimit':
      'Le pull sera relancé automatiquement. Ajoutez des identifiants de registre pour obtenir une limite plus élevée.',
    'image.network': 'Vérifiez la connexion du nœud au registre : réseau, DNS et proxy.',
    'image.ambiguous': 'Désignez l’image par son digest, ou poussez la bonne image sur tous les nœuds.',
    'image.gone': 'Reconstruisez ou chargez l’image sur un nœud, ou vérifiez son nom.',
    'start.command': 'Corrigez la commande de {self}, ou utilisez une image qui contient cet exécutable.',
    'start.permission': 'Rendez le fichier exécutable dans l’image, ou utilisez une autre commande.',
    'start.mount': 'Créez le chemin sur le nœud, ou changez la source du montage.',
    'start.port': 'Publiez un autre port, ou arrêtez le processus qui l’utilise sur le nœud.',
    'start.reserved':
      'Publiez un autre port. Celui-ci est réservé pour Skep, pour le serveur SSH ou par un administrateur.',
    'start.plugin':
      'Vérifiez le plugin de volume sur le nœud, ainsi que les options et les labels du volume.',
    'start.volume':
      'Vérifiez le stockage et les options du volume. Pour changer les options, utilisez un nouveau nom de volume.',
    'start.log': 'Démarrez le récepteur, ou corrigez son adresse dans les options de logs de {self}.',
    'start.runtime': 'Corrigez le paramètre de {self} à l’origine de l’erreur.',
    'run.exit': 'Cherchez la cause dans les logs.',
    'run.oom': 'Augmentez la limite mémoire de {self}, ou réduisez sa consommation.',
    'run.oomNode': 'Repérez les tâches qui consomment le plus de mémoire et fixez-leur une limite.',
    'run.hook': 'Corrigez la commande du hook de {self}.',
    'run.crashloop': 'Cherchez la cause dans les logs.',
    'run.maxattempts': 'Corrigez la cause, puis redémarrez {self}.',
    'run.left': 'Corrigez la cause, puis redémarrez {self}.',
    'run.loop': 'Cherchez la cause dans les logs.',
    'run.done':
      'Un service redémarre son conteneur après chaque arrêt. Pour une commande ponctuelle, utilisez un job.',
    'engine.unknown': 'Consultez les logs de la tâche et ceux de swarmd sur son nœud.',
    'task.pending': 'Aucune action n’est requise pour l’instant. Le scheduler cherche un nœud.',
    'task.lost': 'Vérifiez que l’hôte est démarré et peut joindre les managers.',
    'service.down': 'Examinez les tâches du service.',
    'service.degraded': 'Examinez les tâches du service.',
    'service.looping': 'Cherchez la cause dans les logs.',
    'service.unplaced': 'Examinez les tâches du service.',
    'service.updating': 'Examinez les tâches du service, ou lancez un rollback.',
    'service.starting': 'Examinez les tâches du service.',
    'service.waiting': 'Le déploiement reprendra dès que {service} sera prêt.',
    'service.blocked': 'Corrigez {service}, puis redéployez.',
    'service.dependency.failed':
      'Corrigez {service}, puis redéployez. Le déploiement de {self} reprendra alors.',
    'service.dependency.unhealthy':
      'Corrigez {service}, puis redéployez. Le déploiement de {self} reprendra alors.',
    'service.dependency.looping':
      'Corrigez {service}, puis redéployez. Le déploiement de {self} reprendra alors.',
    'service.dependency.rolledBack':
      'Corrigez {service}, puis redéployez. Le déploiement de {self} reprendra alors.',
    'service.dependency.cycle': 'Supprimez le cycle dans les dépendances de {service}.',
    'service.jobFailed': 'Corrigez la cause, puis relancez le job.',
    'service.jobRunning': 'Examinez les tâches du job.',
    'service.pausedBy': 'Reprenez la mise à jour, ou lancez un rollback.',
    'service.paused': 'Corrigez la cause et relancez la mise à jour, ou lancez un rollback.',
    'service.rollingBack': 'Attendez la fin du rollback, puis corrigez la cause.',
    'service.rollbackPaused': 'Mettez le service à jour avec une image et une configuration fonctionnelles.',
    'service.rolledBack': 'Corrigez la cause, puis relancez la mise à jour.',
    'service.updated': 'Aucune action n’est requise.',
    'service.watchFailing':
      'Vérifiez le nom de l’image et les identifiants du registre. D’ici là, aucune nouvelle image n’est déployée.',
    'node.down':
      'Vérifiez que l’hôte est démarré et peut joindre les managers. Ses tâches sont replacées ailleurs si possible.',
    'node.unknown': 'Attendez une minute, puis vérifiez que l’hôte est démarré et peut joindre les managers.',
    'node.portConflict':
      'Arrêtez ce processus ou publiez un autre port. Le nœud sert un port libre après le délai défini par « swarm update --port-takeover-delay ».',
    'node.portReserved':
      'Publiez un autre port. « swarm service ls » et « docker ps » indiquent ce qui publie celui-ci.',
    'node.drain': 'Aucune action n’est requise. Une nouvelle tâche remplace celle-ci.',
    'node.drained': 'Réactivez le nœud à la fin de la maintenance.',
    'node.paused': 'Réactivez le nœud à la fin de la maintenance.',
    'node.logsFailing':
      'Vérifiez le collecteur de logs, son adresse et l’espace disque libre. Le nœud garde les logs en tampon et réessaie. Avec mode=blocking, un conteneur se bloque quand son tampon est plein.',
    'node.logsDropped':
      'Vérifiez le collecteur de logs et le disque. Le log de swarmd indique les quantités.',
    'node.addressLost':
      'Rétablissez l’adresse sur l’hôte, ou définissez {setting} dans la configuration de swarmd et redémarrez-le.',
    'node.encryptionFailed':
      'Corrigez la cause sur ce nœud. Il réessaie toutes les 15 secondes et n’envoie rien en clair.',
    'node.encryptionBlocked':
      'Autorisez les ports WireGuard entre ces nœuds dans les pare-feu et les groupes de sécurité.',
    'node.dataPathBlocked':
      'Autorisez le port UDP {port} entre ces nœuds dans les pare-feu et les groupes de sécurité, et vérifiez que les adresses sont à jour. Sous VMware, voir docs/firewalls.md.',
    'node.dataPathMtu':
      'Portez le MTU du réseau entre ces nœuds à {lost}, ou réglez le MTU de leurs interfaces à {passed} et redémarrez leurs conteneurs.',
    'sched.disk':
      'Supprimez les conteneurs, images et volumes inutilisés sur {node}, ou agrandissez le disque. La tâche démarrera ensuite automatiquement.',
    'node.diskPressure':
      'Supprimez les conteneurs, images et volumes inutilisés sur {node}, ou agrandissez le disque. Lancez cette commande sur l’hôte pour voir l’utilisation du disque.',
    'node.imageGcFailed':
      'Supprimez les images, conteneurs et volumes de {node} dont vous n’avez plus besoin, ou agrandissez le disque.',
    'node.cloned':
      'Lancez cette commande sur l’hôte cloné pour quitter le cluster, puis ajoutez-le comme nouveau nœud. Si l’original est perdu, utilisez plutôt swarm node accept.',
    'node.leaderTooOld': 'Arrêtez Skep sur tous les managers, mettez-les à niveau, puis redémarrez-les.',
    'manager.lost': 'Remettez l’hôte en ligne, ou remplacez-le par un autre manager.',
    'cluster.quorum':
      'Redémarrez les managers injoignables, ou réparez le réseau. S’ils fonctionnent encore, ils ont peut-être le quorum : ne forcez pas un nouveau cluster.',
    'cluster.noLeader':
      'Si aucun leader n’est élu en une minute, vérifiez les logs et les disques des managers.',
    'cluster.sso':
      'Vérifiez le fournisseur et les paramètres SSO. Les utilisateurs non vérifiés perdent leur accès à la fin du délai de grâce.',
    'cluster.ssoNoRefresh':
      'Autorisez les refresh tokens et le scope offline_access chez le fournisseur, ou activez la demande de consentement. Les utilisateurs doivent ensuite se reconnecter.',
    'cluster.heartbeat': 'Vérifiez l’URL de heartbeat, et que le leader peut la joindre.',
    'cluster.backup': 'Corrigez la cause, puis lancez une nouvelle sauvegarde.',
    'cluster.backupDamaged':
      'Corrigez la cause et lancez une sauvegarde. Relancez ensuite le test de restauration, ou supprimez la sauvegarde endommagée.',
    'cluster.recovery': 'Restaurez les volumes restants, ou terminez la reprise sans eux.',
    'cluster.certificate':
      'Vérifiez que l’hôte peut joindre les managers. Il renouvellera alors son certificat automatiquement.',
    'cluster.root': 'Renouvelez la CA avant l’expiration du certificat avec swarm ca --rotate.',
    'cluster.caRotation':
      'Démarrez, réparez ou supprimez ces nœuds. Pour les détails, lancez swarm ca --status.',
    ...USAGE_FR.next,
    ...POLICIES_FR.next,
    'cluster.disk': 'Supprimez les images et volumes inutilisés, ou agrandissez le disque.',
    'cluster.files': 'Supprimez des images inutilisées ou de petits fichiers pour libérer des inodes.',
  },
  lacks: {
    ...failoverFr.lacks,
    'sched.resources': 'Pas assez de {res} : {need} requis, {max} disponibles.',
    'sched.plugin': 'Plugin {plugin} absent.',
    'sched.ipv6': 'IPv6 est désactivé.',
    'sched.encryption': 'Ne peut pas rejoindre le réseau chiffré {net} : {cause}.',
    'sched.constraint': 'Ne satisfait pas {constraint}.',
    'sched.platform': 'L’image ne prend pas en charge {platform}.',
    'sched.port': 'Le port {port} est utilisé par {service}.',
    'sched.maxreplicas': 'Maximum de réplicas par nœud atteint ({n}).',
    'sched.drained': 'N’accepte pas de nouvelles tâches.',
    'sched.volumeElsewhere': 'N’a pas les données du volume {volume}, qui est sur {nodes}.',
    'sched.disk': 'Disque ({path}) presque plein.',
    'node.drained': 'Drainé.',
    'node.paused': 'En pause.',
    'node.down': 'Hors ligne.',
    'node.unknown': 'Aucun heartbeat depuis la dernière élection du leader.',
    'manager.lost': 'Injoignable.',
  },
  events: {
    ...trafficFr.events,
    ...failoverFr.events,
    ...autoscaleFr.events,
    ...certificatesFr.events,
    ...floatingIpFr.events,
    ...imageWatchFr.events,
    ...rolloutsFr.events,
    ...schedulesFr.events,
    ...volumesFr.events,
    ...replicationFr.events,
    'node.ready': 'Le nœud {name} est prêt.',
    'node.down': 'Le nœud {name} est hors ligne.',
    'node.active': '{by} a activé le nœud {name}.',
    'node.pause': '{by} a mis le nœud {name} en pause.',
    'node.drain': '{by} a drainé le nœud {name}.',
    'node.condition-cleared': 'La condition {condition} est résolue sur le nœud {name}.',
    'node.upgraded': 'Le nœud {name} exécute maintenant la version {version}.',
    'upgrade.paused': 'Mise à niveau interrompue au nœud {name} : {why}',
    'upgrade.done': 'Mise à niveau terminée.',
    'cluster.migrated': 'L’état du cluster a été migré. L’état précédent est dans {path} sur {node}.',
    'manager.kept': '{name} reste manager, car c’est le dernier.',
    'manager.reachable': 'Le manager {name} est de nouveau joignable.',
    'manager.unreachable': 'Le manager {name} est injoignable.',
    'leader.changed': 'Le manager {name} est le nouveau leader.',
    'service.created': '{by} a créé le service {name}.',
    'service.updated': '{by} a modifié le service {name}.',
    'service.removed': '{by} a supprimé le service {name}.',
    'service.watchFailed': 'La surveillance de l’image du service {name} a échoué : {why}',
    'service.imageSkipped':
      'La surveillance de l’image du service {name} a ignoré {image}, qui a fait l’objet d’un rollback.',
    'stack.deployed': '{by} a déployé la révision {revision} de la stack {name}.',
    'stack.rollbackFailed': 'Le rollback automatique de la stack {name} a échoué : {why}',
    'stack.moved': '{by} a déplacé la stack {name} d’un projet à un autre.',
    'stack.moveFailed': 'Le déplacement de la stack {name} n’a pas abouti. La stack est inchangée.',
    'stack.restored': '{by} a restauré la stack {name} depuis {backup}.',
    'stack.restoreFailed': 'La restauration de la stack {name} n’a pas abouti : {why}',
    'stack.stopped': '{by} a arrêté la stack {name}.',
    'stack.started': '{by} a démarré la stack {name}.',
    'stack.unquarantined': '{by} a levé la quarantaine de la stack {name}.',
    'stack.removed': '{by} a supprimé la stack {name}.',
    'stack.gitFailed': 'La synchronisation Git de la stack {name} a échoué : {why}',
    'task.moved': '{place} a été déplacée de {from} vers {to}.',
    'task.move-failed': '{place} n’a pas pu être déplacée de {from} vers {to} : {error}',
    'task.gave-up': '{name} : abandon après {n} tentatives.',
    'task.looping': '{place} : {count} arrêts en {within} ; les redémarrages continuent.',
    'task.oom': '{place} a manqué de mémoire (OOM).',
    'backup.made': 'La sauvegarde {name} a été créée et vérifiée.',
    'backup.incomplete': 'La sauvegarde {name} est incomplète : {why}',
    'backup.damaged': 'La sauvegarde {name} est endommagée : {why}',
    'backup.expired': 'La rétention a supprimé la sauvegarde {name}.',
    'backup.kept':
      'La sauvegarde {name} est conservée, car ces volumes sont devenus vides ou bien plus petits : {why}',
    'backup.missing': 'Des sauvegardes ne sont plus dans {name} : {why}',
    'backup.retentionFailed': 'Les sauvegardes expirées n’ont pas été supprimées de {name} : {why}',
    'backup.drillPassed': 'La sauvegarde {name} a réussi son test de restauration.',
    'backup.drillFailed': 'La sauvegarde {name} n’a pas réussi son test de restauration : {why}',
    'backup.failed': 'La sauvegarde a échoué : {why}',
    'cluster.recovered': 'La reprise après sinistre est terminée. Les sauvegardes planifiées reprennent.',
  },
  details: detailsFr,
  exitCodes: {
    126: 'commande non exécutable',
    127: 'commande introuvable',
    134: 'abandon (SIGABRT)',
    137: 'processus tué (SIGKILL)',
    139: 'erreur de segmentation',
    143: 'processus arrêté (SIGTERM)',
  },
  labels: {
    colon: ' : ',
    noFailure: 'Aucune panne détectée.',
    notRunning: 'Aucune panne détectée, mais l’état n’est pas nominal ({state}).',
    uncheckedQuorum:
      'Non vérifié : les managers n’ont pas de quorum, ces informations peuvent être périmées.',
    noIssues: 'Aucun problème détecté.',
    since: 'Depuis',
    next: 'Étape suivante',
    exit: 'Code de sortie',
    raw: 'Erreur brute',
    lines: 'Logs récents',
    nodes: 'Motifs par nœud',
    change: 'Correction suggérée',
    more: 'et {count} de plus',
  },
  notices: noticesFr,
  terms: {
    service: 'service',
    network: 'réseau',
    secret: 'secret',
    config: 'config',
    memory: 'mémoire',
    'could not be run': 'exécution impossible',
  },
};
