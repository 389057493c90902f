import { expect, test } from 'vitest';

import { restoreCommand } from './restore-command.ts';

const schedule = {
  destination: { type: 'folder', path: '/mnt/my backups' },
  secondaryDestination: {
    type: 's3',
    endpoint: 'https://s3.example.com',
    region: 'eu-west-1',
    bucket: 'acme',
    prefix: 'skep/',
    accessKeyId: 'KEY',
    isPathStyle: true,
  },
} as const;

test.each([
  ['/mnt/my backups', "swarm restore --advertise-addr HOST_IP --directory '/mnt/my backups' a.backup"],
  [
    's3://acme/skep/',
    'swarm restore --advertise-addr HOST_IP --s3 https://s3.example.com --region eu-west-1 --bucket acme --access-key KEY --prefix skep/ --path-style a.backup',
  ],
  ['/mnt/former', 'swarm restore --advertise-addr HOST_IP a.backup'],
])('the restore command for a backup in %s', (destination, command) => {
  expect(restoreCommand({ name: 'a.backup', destination }, schedule)).toBe(command);
});
