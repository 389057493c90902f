/** The prefix of every endpoint path. */
export const API_PREFIX = '/api/v1';
