<?xml version="1.0" encoding="utf-8"?>
<policy target="ACCEPT">
  <short>Skep outbound</short>
  <description>Allows traffic from containers. Skep filters it with its own nftables rules.</description>
  <ingress-zone name="skep"/>
  <egress-zone name="ANY"/>
</policy>
