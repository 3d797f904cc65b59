<?xml version="1.0"?>
<!DOCTYPE module PUBLIC "-//Checkstyle//DTD Checkstyle Configuration 1.3//EN" "https://checkstyle.org/dtds/configuration_1_3.dtd">
<!-- Checks that google-java-format lacks: file size, names, public Javadoc, a package-info in each package. -->
<module name="Checker">
  <property name="severity" value="error"/>
  <property name="charset" value="UTF-8"/>
  <module name="FileLength">
    <property name="max" value="600"/>
    <property name="severity" value="warning"/>
  </module>
  <module name="FileTabCharacter"/>
  <module name="NewlineAtEndOfFile"/>
  <module name="JavadocPackage"/>
  <module name="SuppressWarningsFilter"/>
  <module name="BeforeExecutionExclusionFileFilter">
    <property name="fileNamePattern" value="module\-info\.java$"/>
  </module>
  <module name="SuppressionSingleFilter">
    <property name="checks" value="JavadocPackage|MissingJavadocType|MissingJavadocMethod"/>
    <property name="files" value="[\\/]src[\\/](test|integrationTest)[\\/]"/>
  </module>
  <!-- These methods must match the C library's names. -->
  <module name="SuppressionSingleFilter">
    <property name="checks" value="MethodName"/>
    <property name="files" value="LibC\.java$"/>
  </module>
  <module name="RegexpSingleline">
    <property name="format" value="\b(TODO|FIXME|XXX)\b"/>
    <property name="message" value="Finish it or file an issue: no {0} in the code."/>
  </module>
  <module name="RegexpSingleline">
    <property name="id" value="digits"/>
    <property name="format" value="^(?!.*Locale\.ROOT).*&quot;.*%[-,.0-9]*[df]"/>
    <property name="message" value="This prints the digits of the default locale: use %s, or Locale.ROOT on this line."/>
  </module>
  <module name="SuppressionSingleFilter">
    <property name="id" value="digits"/>
    <property name="files" value="[\\/](src[\\/](test|integrationTest)|bench)[\\/]"/>
  </module>
  <module name="TreeWalker">
    <module name="SuppressWarningsHolder"/>
    <module name="AvoidStarImport"/>
    <module name="UnusedImports"/>
    <module name="RedundantImport"/>
    <module name="IllegalImport"><property name="illegalPkgs" value="sun,jdk.internal"/></module>
    <module name="OneTopLevelClass"/>
    <module name="OuterTypeFilename"/>
    <module name="MissingJavadocType"><property name="scope" value="public"/></module>
    <module name="MissingJavadocMethod">
      <property name="scope" value="public"/>
      <property name="tokens" value="METHOD_DEF, ANNOTATION_FIELD_DEF"/>
      <property name="minLineCount" value="3"/>
      <property name="allowedAnnotations" value="Override, Test"/>
      <property name="allowMissingPropertyJavadoc" value="true"/>
    </module>
    <module name="EmptyCatchBlock"/>
    <module name="EmptyBlock"><property name="option" value="TEXT"/></module>
    <module name="FallThrough"/>
    <module name="EqualsHashCode"/>
    <module name="StringLiteralEquality"/>
    <module name="EmptyStatement"/>
    <module name="HideUtilityClassConstructor"/>
    <module name="OneStatementPerLine"/>
    <module name="MultipleVariableDeclarations"/>
    <module name="ModifierOrder"/>
    <module name="UpperEll"/>
    <module name="ArrayTypeStyle"/>
    <module name="NeedBraces"/>
    <module name="TypeName"/>
    <module name="MethodName"/>
    <module name="MemberName"/>
    <module name="LocalVariableName"/>
  </module>
</module>
