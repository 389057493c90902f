<?xml version="1.0" encoding="utf-8"?>
<policy target="ACCEPT">
  <short>Skep inbound</short>
  <description>Allows traffic to containers. Skep filters it with its own nftables rules.</description>
  <ingress-zone name="ANY"/>
  <egress-zone name="skep"/>
</policy>
