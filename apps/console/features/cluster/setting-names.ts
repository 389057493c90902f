export const PERCENT_FIELDS = [
  'cpuPercent',
  'memoryPercent',
  'diskPercent',
  'serviceCpuPercent',
  'serviceMemoryPercent',
] as const;

export const DELAY_FIELDS = ['disconnectTimeoutMs', 'adoptionWindowMs', 'holdTimeoutMs'] as const;
