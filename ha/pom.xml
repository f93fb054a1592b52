<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.kumki</groupId>
    <artifactId>kumki</artifactId>
    <version>0.8.0</version>
  </parent>

  <artifactId>kumki-ha</artifactId>
  <name>Kumki decisions</name>
  <description>The rules: a situation goes in, and a decision comes out</description>

  <dependencies>
    <dependency>
      <groupId>io.kumki</groupId>
      <artifactId>kumki-dcs</artifactId>
    </dependency>
    <dependency>
      <!-- for tests that compare the verdict with the rules -->
      <groupId>io.kumki</groupId>
      <artifactId>kumki-health</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- the agent's tests build situations too -->
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <goals>
              <goal>test-jar</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
