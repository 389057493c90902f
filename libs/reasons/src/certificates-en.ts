/** The English texts about the TLS certificates of domains and of the Docker API. */
export const certificatesEn = {
  problems: {
    'certificate.pending': 'The certificate of {name} is being issued.',
    'certificate.missing': 'No certificate could be issued for {name}.',
    'certificate.renewal': 'The certificate of {name} expires at {expiry} and has not been renewed.',
    'certificate.expired': 'The certificate of {name} expired at {expiry}.',
    'certificate.uploadExpiring': 'The uploaded certificate {name} expires at {expiry}.',
    'certificate.uploadExpired': 'The uploaded certificate {name} expired at {expiry}.',
    'certificate.reserved': 'Let’s Encrypt issues no certificates for reserved names such as {host}.',
    'certificate.noRecord': '{host} has no A or AAAA record in DNS (proxy nodes: {nodes}).',
    'certificate.dnsLookup': 'The DNS lookup of {host} failed: {detail}.',
    'certificate.wrongAddress':
      '{host} resolves to {addresses}, where another server responds on port {port} (proxy nodes: {nodes}).',
    'certificate.portClosed':
      '{host} resolves to {addresses}, where port {port} is closed or filtered (proxy nodes: {nodes}).',
    'certificate.badResponse':
      '{host} resolves to {addresses}, where a test challenge on port {port} failed: {detail} (proxy nodes: {nodes}).',
    'certificate.noProvider': '{host} requires a DNS-01 challenge, but no DNS provider is configured.',
    'certificate.dnsUpdate': 'The TXT record {record} could not be published: {detail}.',
    'certificate.dnsPropagation':
      'The TXT record {record} did not appear on all DNS servers within {timeout}.',
    'certificate.validation': 'The CA could not validate {host}: {detail}.',
    'certificate.rejected': 'The CA rejected the request: {detail}.',
    'certificate.rateLimited': 'A rate limit of the CA was reached: {detail}.',
    'certificate.unavailable': 'The request to the CA failed: {detail}.',
    'certificate.clientExpiring': 'The Docker client certificate {name} of {owner} expires at {expiry}.',
    'certificate.clientExpired': 'The Docker client certificate {name} of {owner} expired at {expiry}.',
    'certificate.dockerCa': 'The CA certificate of the Docker API is valid only until {expiry}.',
  },
  next: {
    'certificate.clientExpiring': 'Give the client a new certificate, then revoke this one.',
    'certificate.clientExpired': 'Give the client a new certificate, then revoke this one.',
    'certificate.dockerCa': 'Replace the CA, then give every client a new certificate.',
    'certificate.pending': 'Wait. This usually takes less than a minute.',
    'certificate.missing': 'Check the DNS records of the domain.',
    'certificate.renewal': 'Renew the certificate.',
    'certificate.expired': 'Renew the certificate.',
    'certificate.uploadExpiring':
      'Upload a new certificate. Otherwise an automatic one replaces it, if one can be issued.',
    'certificate.uploadExpired': 'Upload a new certificate, or fix the order of the automatic one.',
    'certificate.reserved': 'Use a domain that you own, or set the domain option certificate to internal.',
    'certificate.noRecord': 'Add a DNS record that points {host} to the public address of a proxy node.',
    'certificate.dnsLookup': 'Check the name servers of the domain, or set another resolver.',
    'certificate.wrongAddress':
      'Point the DNS records to the public addresses of the proxy nodes. If they are correct, stop the other server on port {port}.',
    'certificate.portClosed':
      'Check that the address leads to a proxy node, and open port {port} in the firewall.',
    'certificate.badResponse':
      'If this is a CDN or load balancer, let it forward /.well-known/acme-challenge/ to the proxy. Otherwise point the DNS records to the proxy nodes.',
    'certificate.noProvider': 'Configure a DNS provider, or upload a certificate.',
    'certificate.dnsUpdate': 'Check the DNS provider and its credentials.',
    'certificate.dnsPropagation':
      'Check that the DNS provider updates the public zone. With split DNS, replace the check with a fixed wait.',
    'certificate.validation': 'Check that the DNS records and port 80 are reachable from the internet.',
    'certificate.rejected': 'Check the domain, its CAA records and the ACME account settings.',
    'certificate.rateLimited': 'Wait. The next attempt starts when the CA allows it.',
    'certificate.unavailable':
      'Check that the managers can reach the ACME directory and trust its certificate.',
  },
  events: {
    'certificate.issued': 'Certificate for {name} issued by {issuer}.',
  },
} as const;
