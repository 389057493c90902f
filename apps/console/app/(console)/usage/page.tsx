import { MetricsScreen } from '../../../features/overview/metrics-screen.tsx';

export default function UsagePage() {
  return <MetricsScreen />;
}
