<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.kumki</groupId>
    <artifactId>kumki</artifactId>
    <version>0.8.0</version>
  </parent>

  <artifactId>kumki-image</artifactId>
  <name>Kumki image</name>
  <description>Tests of the container image and the compose clusters; tools/test/run-containers runs them</description>

  <properties>
    <!-- what the engine speaks; the client's own default is older than new engines take, and newer than old ones have -->
    <docker.api>1.41</docker.api>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.postgresql</groupId>
      <artifactId>postgresql</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.testcontainers</groupId>
      <artifactId>testcontainers</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-jdk14</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <skipIfEmpty>true</skipIfEmpty>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <!-- as whoever calls: the engine's socket is root's, and nothing here starts PostgreSQL outside of a container -->
          <jvm>${java.home}/bin/java</jvm>
          <argLine>${test.jvm.args} -Dapi.version=${docker.api} -Djava.util.logging.config.file=${project.basedir}/src/test/resources/logging.properties</argLine>
          <environmentVariables>
            <!-- both would need images from a registry: the one that cleans up (tools/test/run-containers does), the one that finds the gateway -->
            <TESTCONTAINERS_RYUK_DISABLED>true</TESTCONTAINERS_RYUK_DISABLED>
            <TESTCONTAINERS_HOST_OVERRIDE>127.0.0.1</TESTCONTAINERS_HOST_OVERRIDE>
          </environmentVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
