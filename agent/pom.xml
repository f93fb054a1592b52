<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.kumki</groupId>
    <artifactId>kumki</artifactId>
    <version>0.8.0</version>
  </parent>

  <artifactId>kumki-agent</artifactId>
  <name>Kumki agent</name>
  <description>The daemon beside a PostgreSQL server</description>

  <properties>
    <!-- JVMs for the unit tests -->
    <forkCount>2</forkCount>
    <!-- full compilation saves a third of the simulation's time; the other tests are faster with 1 -->
    <test.jit.level>4</test.jit.level>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.kumki</groupId>
      <artifactId>kumki-dcs</artifactId>
    </dependency>
    <dependency>
      <groupId>io.kumki</groupId>
      <artifactId>kumki-ha</artifactId>
    </dependency>
    <dependency>
      <groupId>io.kumki</groupId>
      <artifactId>kumki-config</artifactId>
    </dependency>
    <dependency>
      <groupId>io.kumki</groupId>
      <artifactId>kumki-health</artifactId>
    </dependency>
    <dependency>
      <groupId>io.kumki</groupId>
      <artifactId>kumki-restapi</artifactId>
    </dependency>
    <dependency>
      <groupId>org.postgresql</groupId>
      <artifactId>postgresql</artifactId>
    </dependency>
    <dependency>
      <groupId>org.yaml</groupId>
      <artifactId>snakeyaml</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-jdk14</artifactId>
    </dependency>
    <dependency>
      <groupId>io.kumki</groupId>
      <artifactId>kumki-dcs</artifactId>
      <type>test-jar</type>
    </dependency>
    <dependency>
      <groupId>io.kumki</groupId>
      <artifactId>kumki-ha</artifactId>
      <type>test-jar</type>
    </dependency>
    <dependency>
      <groupId>io.kumki</groupId>
      <artifactId>kumki-common</artifactId>
      <type>test-jar</type>
    </dependency>
    <dependency>
      <!-- for tests that drive real agents by the command line -->
      <groupId>io.kumki</groupId>
      <artifactId>kumki-ctl</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.zaxxer</groupId>
      <artifactId>HikariCP</artifactId>
    </dependency>
    <dependency>
      <groupId>org.flywaydb</groupId>
      <artifactId>flyway-database-postgresql</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <argLine>${test.jvm.args} -XX:TieredStopAtLevel=${test.jit.level}</argLine>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <junit.jupiter.extensions.autodetection.enabled>true</junit.jupiter.extensions.autodetection.enabled>
            <junit.jupiter.tempdir.deletion.strategy.default>io.kumki.agent.fixture.TestDirectories</junit.jupiter.tempdir.deletion.strategy.default>
          </systemPropertyVariables>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifest>
              <mainClass>io.kumki.agent.Main</mainClass>
              <addClasspath>true</addClasspath>
            </manifest>
          </archive>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
