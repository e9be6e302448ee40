<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>
    <parent>
        <groupId>io.redpoll</groupId>
        <artifactId>redpoll</artifactId>
        <version>0.1.0-SNAPSHOT</version>
    </parent>

    <artifactId>cluster-cli</artifactId>
    <name>Redpoll: the operator's tool</name>

    <properties>
        <program.main>io.redpoll.cli.ClusterCli</program.main>
        <!-- as bin/launch runs this program -->
        <tests.jvm>-XX:TieredStopAtLevel=1</tests.jvm>
    </properties>

    <dependencies>
        <dependency>
            <groupId>io.redpoll</groupId>
            <artifactId>proto</artifactId>
        </dependency>
        <dependency>
            <groupId>io.redpoll</groupId>
            <artifactId>node</artifactId>
        </dependency>
        <dependency>
            <groupId>io.redpoll</groupId>
            <artifactId>console</artifactId>
            <scope>runtime</scope>
        </dependency>
        <dependency>
            <groupId>info.picocli</groupId>
            <artifactId>picocli</artifactId>
        </dependency>
        <dependency>
            <groupId>tools.jackson.core</groupId>
            <artifactId>jackson-databind</artifactId>
        </dependency>
        <dependency>
            <groupId>io.redpoll</groupId>
            <artifactId>testing</artifactId>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>com.tngtech.archunit</groupId>
            <artifactId>archunit</artifactId>
            <scope>test</scope>
        </dependency>
    </dependencies>

    <build>
        <plugins>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-dependency-plugin</artifactId>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-jar-plugin</artifactId>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-surefire-plugin</artifactId>
                <configuration>
                    <!-- the tests mostly wait for the tool's timeouts -->
                    <forkCount>3</forkCount>
                </configuration>
            </plugin>
        </plugins>
    </build>
</project>
