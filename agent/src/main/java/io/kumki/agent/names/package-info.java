/** Host names, looked up so that nothing waits for a silent name server. */
@NullMarked
package io.kumki.agent.names;

import org.jspecify.annotations.NullMarked;
