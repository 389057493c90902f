/** The setting that lets the tasks of a service reach the cloud's metadata service. */
export const ALLOW_METADATA_LABEL = 'skep.network.allow-metadata';

/**
 * The addresses at which clouds serve an instance's credentials and user data. The rest of 169.254.0.0/16 is not listed,
 * because clouds also serve time and package mirrors there.
 */
export const METADATA_ADDRESSES: readonly string[] = [
  // AWS, Azure, DigitalOcean, GCP, Hetzner, OpenStack, Oracle and most others
  '169.254.169.254',
  // AWS, with the credential agents of ECS and EKS
  'fd00:ec2::254',
  '169.254.170.2',
  '169.254.170.23',
  'fd00:ec2::23',
  // Azure WireServer
  '168.63.129.16',
  // GCP
  'fd20:ce::254',
  // Oracle
  '192.0.0.192',
  'fd00:c1::a9fe:a9fe',
  // Alibaba
  '100.100.100.200',
  // Tencent
  '169.254.0.23',
  // Scaleway
  '169.254.42.42',
  'fd00:42::42',
  // Linode
  'fd00:a9fe:a9fe::1',
];
