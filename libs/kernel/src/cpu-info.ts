/**
 * Whether the text of /proc/cpuinfo shows an x86 CPU without Intel VT-x and AMD-V. Some cloud hosts offer /dev/kvm on
 * such a CPU. qemu starts with it, but an ordinary kernel does not boot.
 */
export function lacksHardwareVirtualization(cpuInfo: string): boolean {
  // Other architectures have no `flags` line.
  const flags = /^flags\s*:(.*)$/m.exec(cpuInfo)?.[1]?.split(' ');
  return flags !== undefined && !flags.includes('vmx') && !flags.includes('svm');
}
