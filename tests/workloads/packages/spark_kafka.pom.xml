<!-- SPDX-FileCopyrightText: The Agora authors -->
<!-- SPDX-License-Identifier: Apache-2.0 -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>agora</groupId>
  <artifactId>spark-kafka-jars</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <!-- Maven downloads extensions without any plugin. -->
  <build>
    <extensions>
      <extension>
        <groupId>org.apache.spark</groupId>
        <artifactId>spark-sql-kafka-0-10_2.12</artifactId>
        <version>3.5.5</version>
      </extension>
    </extensions>
  </build>
</project>
