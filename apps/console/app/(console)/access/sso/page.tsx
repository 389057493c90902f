import { SsoScreen } from '../../../../features/access/sso-screen.tsx';

export default function SsoPage() {
  return <SsoScreen />;
}
