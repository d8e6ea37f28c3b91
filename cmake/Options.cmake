# Language level, warnings, hardening and sanitizers, once for the whole tree.

# A plain `cmake -B build` makes what the preset release makes, and needs no GoogleTest.
if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
  set(CMAKE_BUILD_TYPE Release CACHE STRING "the type of build" FORCE)
  set(CMAKE_CXX_FLAGS_RELEASE "-O2 -g1" CACHE STRING "the flags of a release build" FORCE)
endif()
string(COMPARE EQUAL "${CMAKE_BUILD_TYPE}" Debug is_debug)
option(KITH_TESTS "build the tests" ${is_debug})
option(KITH_FUZZ "build the libFuzzer targets (clang)" OFF)
option(KITH_UNITY "compile the files of a room in large units" ON)
set(KITH_EDITED "" CACHE STRING "files that are being edited, from the top folder; each is compiled alone")
option(KITH_PLAIN_SCENARIOS "compile the code of scenarios without sanitizers; the rooms keep theirs" OFF)
set(KITH_OPTIMIZED_ROOMS "" CACHE STRING "rooms that are optimized in a build that is otherwise not")
option(KITH_HARDENING "protect the stack and the control flow; without the optimizer that is a tenth of a build" ON)
option(KITH_WERROR "treat warnings as errors" OFF)
set(KITH_SANITIZE "" CACHE STRING "sanitizers, as given to -fsanitize=")
set(KITH_PROFILE "" CACHE FILEPATH "counts of a training run, by which Clang optimizes")

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
# All of it goes into programs and nothing into a shared library, for which (-fPIC) functions would have to stay
# replaceable at run time, and could not be inlined.
add_compile_options(-fPIE)
if(KITH_SANITIZE MATCHES address)
  # Relocating the sanitizers' tables takes a tenth of a second, and tests start thousands of processes.
  add_link_options(-no-pie)
else()
  add_link_options(-pie)
endif()

find_program(KITH_CCACHE ccache)
if(KITH_CCACHE)
  # What ccache needs to cache objects that use a precompiled header (Precompile.cmake).
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_SLOPPINESS=pch_defines,time_macros CCACHE_PCH_EXTSUM=1 CCACHE_DEPEND=1
      ${KITH_CCACHE})
endif()
find_program(KITH_LLD ld.lld)
if(KITH_LLD)
  add_link_options(-fuse-ld=lld)
endif()

# The warnings apply to kith's own targets only (kith_room adds the interface library).
add_library(kith_flags INTERFACE)
target_compile_options(kith_flags INTERFACE -Wall -Wextra -Wshadow -Wnon-virtual-dtor
  -Wno-missing-field-initializers)
# Clang 19 finds deprecated calls inside the C++ library of g++ 12. A build with g++ warns of ours.
target_compile_options(kith_flags INTERFACE $<$<CXX_COMPILER_ID:Clang>:-Wno-deprecated-declarations>)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 13)
  # Its optimizer warns of branches in std::string and std::vector that cannot be taken. g++ 12 still checks ours.
  target_compile_options(kith_flags INTERFACE -Wno-array-bounds)
endif()
if(KITH_UNITY)
  # In a batch g++ takes each source file for a header.
  target_compile_options(kith_flags INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
endif()
if(KITH_WERROR)
  # At -Og, g++ 12 takes each std::stop_source for uninitialized, and warns of reads in branches that a short literal
  # never takes. The preset gcc, which optimizes, still has both warnings as errors.
  target_compile_options(kith_flags INTERFACE -Werror
    "$<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized;-Wno-stringop-overread>")
endif()

if(KITH_PROFILE)
  # The copy is named by its content, so that other counts compile everything again.
  file(MD5 ${KITH_PROFILE} sum)
  configure_file(${KITH_PROFILE} profiles/${sum}.profdata COPYONLY)
  add_compile_options(-fprofile-instr-use=${CMAKE_BINARY_DIR}/profiles/${sum}.profdata -ffunction-sections -fdata-sections
                      -Wno-profile-instr-unprofiled -Wno-profile-instr-out-of-date)
  # As in the preset training. Otherwise the standard library and the precompiled headers have no counts.
  add_compile_options("SHELL:-mllvm -system-headers-coverage")
  # A few loops over bytes make most of the counts. By LLVM's own shares, code that runs once for each request
  # would not be hot, and code that runs once at the start would not be cold.
  foreach(share hot=999000 cold=999900)
    add_compile_options("SHELL:-mllvm -profile-summary-cutoff-${share}")
    add_link_options(-Wl,-mllvm,-profile-summary-cutoff-${share})
  endforeach()
  # Most of the program is in no profile, and inlining there adds megabytes. Hot calls keep their own threshold.
  foreach(threshold inline-threshold=25 inlinehint-threshold=75)
    add_compile_options("SHELL:-mllvm -${threshold}")
    add_link_options(-Wl,-mllvm,-${threshold})
  endforeach()
  # Hot code and cold code each lie together, and what nothing refers to is left out.
  add_link_options(-Wl,--gc-sections,-z,keep-text-section-prefix)
  # Equal functions become one, unless their addresses could be compared.
  add_link_options(-Wl,--icf=safe)
  add_link_options(-Wl,--as-needed -Wl,--thinlto-cache-dir=${CMAKE_BINARY_DIR}/lto)
endif()

# Linked privately, each changes the flags of one target.
add_library(kith_optimized INTERFACE)
target_compile_options(kith_optimized INTERFACE -O1)
add_library(kith_plain INTERFACE)
target_compile_options(kith_plain INTERFACE -fno-sanitize=all)

if(KITH_SANITIZE)
  add_compile_options(-fsanitize=${KITH_SANITIZE} -fno-omit-frame-pointer)
  add_link_options(-fsanitize=${KITH_SANITIZE})
  if(KITH_SANITIZE MATCHES "undefined")
    # Without the checks of every pointer that is followed: they are a third of the compile time, and what
    # they find the address sanitizer finds where it does harm.
    add_compile_options(-fno-sanitize-recover=undefined -fno-sanitize=null,object-size,vptr)
    # The texts for these two checks would be 45 MB of data, which the leak check reads at each exit. As traps they
    # find the same, and the address sanitizer prints the stack (handle_sigill).
    add_compile_options("$<$<CXX_COMPILER_ID:Clang>:-fsanitize-trap=alignment,pointer-overflow>")
  endif()
  if(CMAKE_CXX_COMPILER_ID MATCHES "Clang")
    add_compile_options(-fno-sanitize=function) # it costs each indirect call, and finds only wrong casts of functions
  endif()
elseif(KITH_HARDENING AND NOT KITH_FUZZ)
  add_compile_options(-fstack-protector-strong -fstack-clash-protection)
  # Control-flow protection has another flag on each architecture, and the others' are errors.
  if(CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|amd64|AMD64)$")
    add_compile_options(-fcf-protection)
  elseif(CMAKE_SYSTEM_PROCESSOR MATCHES "^(aarch64|arm64)$")
    add_compile_options(-mbranch-protection=standard)
  endif()
  add_compile_definitions($<$<CONFIG:Release>:_FORTIFY_SOURCE=2>)
  add_link_options(-Wl,-z,relro,-z,now)
endif()
