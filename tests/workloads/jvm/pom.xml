<!-- SPDX-FileCopyrightText: The Agora authors -->
<!-- SPDX-License-Identifier: Apache-2.0 -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>agora</groupId>
  <artifactId>mesos-jars</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <!-- This only downloads the jar. Maven resolves an extension by itself,
       whereas a dependency would take 30 MB of plugins. -->
  <build>
    <extensions>
      <extension>
        <groupId>org.apache.mesos</groupId>
        <artifactId>mesos</artifactId>
        <version>1.11.0</version>
      </extension>
    </extensions>
  </build>
</project>
