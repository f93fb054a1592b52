<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.kumki</groupId>
    <artifactId>kumki</artifactId>
    <version>0.8.0</version>
  </parent>

  <artifactId>kumki-health</artifactId>
  <name>Kumki health</name>
  <description>The checks of a cluster, and the verdict</description>

  <dependencies>
    <dependency>
      <groupId>io.kumki</groupId>
      <artifactId>kumki-dcs</artifactId>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-core</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
  </dependencies>
</project>
