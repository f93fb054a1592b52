@org.jspecify.annotations.NullMarked
package io.kumki.ha;
