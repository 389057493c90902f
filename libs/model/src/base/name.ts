import { z } from 'zod';

const NAME_PATTERN = /^[a-zA-Z0-9](?:(?:[-_]*|\.)[a-zA-Z0-9])*$/;
const NAME_LENGTH_MAX = 63;

/** The name of a service, network or stack. As in swarmkit, it must be usable as a DNS label. */
export const ObjectName = z
  .string()
  .min(1, 'name must be provided')
  .max(NAME_LENGTH_MAX, 'name must be 63 characters or fewer')
  .regex(
    NAME_PATTERN,
    'name must be valid as a DNS name component: letters, digits, - _ and single . between them',
  );

const PAYLOAD_NAME_PATTERN = /^[a-zA-Z0-9](?:[a-zA-Z0-9-_.]*[a-zA-Z0-9])?$/;

/** Name of a secret or config: up to 64 characters. */
export const PayloadName = z
  .string()
  .min(1, 'name must be provided')
  .max(64, 'name must be 64 characters or fewer')
  .regex(
    PAYLOAD_NAME_PATTERN,
    'name must contain only letters, digits, - _ . and start and end with a letter or digit',
  );
