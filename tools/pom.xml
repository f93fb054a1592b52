<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.kumki</groupId>
    <artifactId>kumki</artifactId>
    <version>0.8.0</version>
  </parent>

  <artifactId>kumki-tools</artifactId>
  <name>Kumki tools</name>
  <description>The demo, the benchmarks and the build's programs. They run from source; this module lets CI check them</description>

  <properties>
    <errorprone.options>-Xep:DefaultPackage:OFF</errorprone.options>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.kumki</groupId>
      <artifactId>kumki-agent</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.kumki</groupId>
      <artifactId>kumki-ctl</artifactId>
      <scope>compile</scope>
    </dependency>
  </dependencies>

  <build>
    <sourceDirectory>java</sourceDirectory>
  </build>
</project>
