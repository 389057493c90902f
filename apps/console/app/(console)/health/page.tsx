import { HealthScreen } from '../../../features/health/health-screen.tsx';

export default function HealthPage() {
  return <HealthScreen />;
}
