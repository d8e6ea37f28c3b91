# kith_commit(OUT): the commit that `kith version` names. A copy of the sources without git takes it from
# -DKITH_COMMIT=... or the environment.
set(KITH_COMMIT "$ENV{KITH_COMMIT}" CACHE STRING "the commit of these sources, where git cannot tell")

function(kith_commit out)
  set(commit "${KITH_COMMIT}")
  find_program(KITH_GIT git)
  if(NOT commit AND KITH_GIT AND EXISTS ${CMAKE_SOURCE_DIR}/.git)
    set(options WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
    execute_process(COMMAND ${KITH_GIT} rev-parse --short=12 HEAD OUTPUT_VARIABLE commit ${options})
    # The reflog changes with every commit and checkout, and makes the next build configure again.
    execute_process(COMMAND ${KITH_GIT} rev-parse --path-format=absolute --git-path logs/HEAD
                    OUTPUT_VARIABLE reflog ${options})
    if(EXISTS "${reflog}")
      set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${reflog}")
    endif()
  endif()
  if(NOT commit)
    set(commit unknown)
  endif()
  set(${out} ${commit} PARENT_SCOPE)
endfunction()
