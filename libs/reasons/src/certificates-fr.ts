/** The French texts about the TLS certificates of domains and of the Docker API. */
export const certificatesFr = {
  problems: {
    'certificate.pending': 'Le certificat de {name} est en cours d’émission.',
    'certificate.missing': 'Aucun certificat n’a pu être émis pour {name}.',
    'certificate.renewal': 'Le certificat de {name} expire le {expiry} et n’a pas été renouvelé.',
    'certificate.expired': 'Le certificat de {name} a expiré le {expiry}.',
    'certificate.uploadExpiring': 'Le certificat importé {name} expire le {expiry}.',
    'certificate.uploadExpired': 'Le certificat importé {name} a expiré le {expiry}.',
    'certificate.reserved': 'Let’s Encrypt n’émet pas de certificat pour un nom réservé comme {host}.',
    'certificate.noRecord': '{host} n’a aucun enregistrement DNS A ou AAAA (nœuds du proxy : {nodes}).',
    'certificate.dnsLookup': 'La résolution DNS de {host} a échoué : {detail}.',
    'certificate.wrongAddress':
      '{host} pointe vers {addresses}, où un autre serveur répond sur le port {port} (nœuds du proxy : {nodes}).',
    'certificate.portClosed':
      '{host} pointe vers {addresses}, où le port {port} est fermé ou filtré (nœuds du proxy : {nodes}).',
    'certificate.badResponse':
      '{host} pointe vers {addresses}, où un challenge de test sur le port {port} a échoué : {detail} (nœuds du proxy : {nodes}).',
    'certificate.noProvider': '{host} exige un challenge DNS-01, mais aucun fournisseur DNS n’est configuré.',
    'certificate.dnsUpdate': 'L’enregistrement TXT {record} n’a pas pu être publié : {detail}.',
    'certificate.dnsPropagation':
      'L’enregistrement TXT {record} n’est pas apparu sur tous les serveurs DNS en {timeout}.',
    'certificate.validation': 'La CA n’a pas pu valider {host} : {detail}.',
    'certificate.rejected': 'La CA a rejeté la requête : {detail}.',
    'certificate.rateLimited': 'Une limite de débit de la CA est atteinte : {detail}.',
    'certificate.unavailable': 'La requête à la CA a échoué : {detail}.',
    'certificate.clientExpiring': 'Le certificat client Docker {name} de {owner} expire le {expiry}.',
    'certificate.clientExpired': 'Le certificat client Docker {name} de {owner} a expiré le {expiry}.',
    'certificate.dockerCa': 'Le certificat de la CA de l’API Docker n’est valide que jusqu’au {expiry}.',
  },
  next: {
    'certificate.clientExpiring': 'Donnez un nouveau certificat au client, puis révoquez celui-ci.',
    'certificate.clientExpired': 'Donnez un nouveau certificat au client, puis révoquez celui-ci.',
    'certificate.dockerCa': 'Remplacez la CA, puis donnez un nouveau certificat à chaque client.',
    'certificate.pending': 'Patientez. Cela prend en général moins d’une minute.',
    'certificate.missing': 'Vérifiez les enregistrements DNS du domaine.',
    'certificate.renewal': 'Renouvelez le certificat.',
    'certificate.expired': 'Renouvelez le certificat.',
    'certificate.uploadExpiring':
      'Importez un nouveau certificat. Sinon, un certificat automatique le remplace, s’il peut être émis.',
    'certificate.uploadExpired':
      'Importez un nouveau certificat, ou corrigez la commande du certificat automatique.',
    'certificate.reserved':
      'Utilisez un domaine qui vous appartient, ou donnez la valeur internal à l’option certificate du domaine.',
    'certificate.noRecord':
      'Ajoutez un enregistrement DNS qui fait pointer {host} vers l’adresse publique d’un nœud du proxy.',
    'certificate.dnsLookup': 'Vérifiez les serveurs de noms du domaine, ou définissez un autre résolveur.',
    'certificate.wrongAddress':
      'Faites pointer les enregistrements DNS vers les adresses publiques des nœuds du proxy. S’ils sont corrects, arrêtez l’autre serveur sur le port {port}.',
    'certificate.portClosed':
      'Vérifiez que l’adresse mène à un nœud du proxy, et ouvrez le port {port} dans le pare-feu.',
    'certificate.badResponse':
      'S’il s’agit d’un CDN ou d’un répartiteur de charge, faites-lui transmettre /.well-known/acme-challenge/ au proxy. Sinon, faites pointer les enregistrements DNS vers les nœuds du proxy.',
    'certificate.noProvider': 'Configurez un fournisseur DNS, ou importez un certificat.',
    'certificate.dnsUpdate': 'Vérifiez le fournisseur DNS et ses identifiants.',
    'certificate.dnsPropagation':
      'Vérifiez que le fournisseur DNS met à jour la zone publique. Avec un split DNS, remplacez la vérification par une attente fixe.',
    'certificate.validation':
      'Vérifiez que les enregistrements DNS et le port 80 sont accessibles depuis Internet.',
    'certificate.rejected': 'Vérifiez le domaine, ses enregistrements CAA et les paramètres du compte ACME.',
    'certificate.rateLimited': 'Patientez. La prochaine tentative démarre dès que la CA l’autorise.',
    'certificate.unavailable':
      'Vérifiez que les managers peuvent joindre l’annuaire ACME et font confiance à son certificat.',
  },
  events: {
    'certificate.issued': 'Certificat de {name} émis par {issuer}.',
  },
} as const;
