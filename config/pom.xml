<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.kumki</groupId>
    <artifactId>kumki</artifactId>
    <version>0.8.0</version>
  </parent>

  <artifactId>kumki-config</artifactId>
  <name>Kumki configuration</name>
  <description>The description of each setting, and the reader of files and variables</description>

  <dependencies>
    <dependency>
      <groupId>io.kumki</groupId>
      <artifactId>kumki-dcs</artifactId>
    </dependency>
    <dependency>
      <groupId>org.yaml</groupId>
      <artifactId>snakeyaml</artifactId>
    </dependency>
  </dependencies>
</project>
