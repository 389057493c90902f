export const redeployEndpoints = {};
