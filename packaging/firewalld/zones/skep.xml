<?xml version="1.0" encoding="utf-8"?>
<zone>
  <short>Skep</short>
  <description>Container networks. Skep filters their traffic with its own nftables rules.</description>
  <interface name="skb+"/>
  <interface name="skv+"/>
  <interface name="skx+"/>
</zone>
